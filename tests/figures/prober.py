"""Pings an address, to measure an outage as a client sees it."""

import contextlib
import itertools
import socket
import threading
import time
from typing import Self

from hosts import until

INTERVAL_S = 0.01
ECHO_REQUEST = bytes([8, 0, 0xF7, 0xFF, 0, 0, 0, 0])  # with its checksum
ECHO_REPLY_TYPE, IP_HEADER_BYTES = 0, 20


class Prober:
    def __init__(self, address: str) -> None:
        self.address = address
        self.replies: list[float] = []
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP)
        self.socket.settimeout(INTERVAL_S)
        self.done = threading.Event()
        self.threads = [threading.Thread(target=work) for work in (self.send, self.receive)]

    def __enter__(self) -> Self:
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.done.set()
        for thread in self.threads:
            thread.join()
        self.socket.close()

    def send(self) -> None:
        while not self.done.wait(INTERVAL_S):
            with contextlib.suppress(OSError):  # the address is unreachable
                self.socket.sendto(ECHO_REQUEST, (self.address, 0))

    def receive(self) -> None:
        while not self.done.is_set():
            with contextlib.suppress(TimeoutError):
                packet, (sender, _) = self.socket.recvfrom(1500)
                if sender == self.address and packet[IP_HEADER_BYTES] == ECHO_REPLY_TYPE:
                    self.replies.append(time.monotonic())

    def await_reply(self, timeout_s: float) -> None:
        """Waits for a reply that cannot have been under way already."""
        earliest = time.monotonic() + 0.1
        if not until(timeout_s, lambda: self.replies and self.replies[-1] > earliest):
            raise RuntimeError(f"{self.address} does not reply")

    def longest_gap(self, since: float) -> float:
        """Returns the longest time between two replies, of which the second came after `since`."""
        return max(later - earlier for earlier, later in itertools.pairwise(self.replies[:]) if later > since)
