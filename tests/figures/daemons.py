"""Reads the processor time, the wake-ups and the memory of a host's cluster daemons from /proc."""

import contextlib
import mmap
import os
import re
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

# The files that the daemons of both stacks execute. Systole's pcsd is a link to `systole`.
PROGRAM = re.compile(r"systole|corosync|pacemaker.*")
ENDED = "(ended threads)"
PAGE_IS_PRESENT, PAGE_FRAME = 1 << 63, (1 << 55) - 1


@dataclass
class Counters:
    """The totals of a thread since its start."""

    name: str
    nanoseconds: int
    wakeups: int


@dataclass
class Snapshot:
    """The totals of a process. `nanoseconds` includes the threads that have ended."""

    name: str
    nanoseconds: int
    threads: dict[str, Counters]
    taken_at: float


@dataclass
class Usage:
    """The processor time of a thread in percent of a core, and its voluntary context switches a second."""

    node: str
    process: str
    thread: str
    percent: float
    wakeups: float


def daemons(init: int) -> Iterator[Path]:
    """Yields the /proc directories of the cluster's processes on the host whose first process is `init`."""
    namespace = Path(f"/proc/{init}/ns/pid").readlink()
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if process.name != str(init) and (process / "ns/pid").readlink() == namespace:
                if PROGRAM.fullmatch((process / "exe").readlink().name):
                    yield process


def name_of(process: Path) -> str:
    program, *arguments = (process / "cmdline").read_text().split("\0")
    return " ".join([Path(program).name, *filter(str.isalpha, arguments[:1])])


def counters_of(thread: Path) -> Counters:
    status = dict(line.split(":", 1) for line in (thread / "status").read_text().splitlines())
    return Counters(status["Name"].strip(), int((thread / "schedstat").read_text().split()[0]), int(status["voluntary_ctxt_switches"]))


def snapshot(init: int) -> dict[str, Snapshot]:
    found = {}
    for process in daemons(init):
        threads = {}
        with contextlib.suppress(OSError):  # the process has ended
            for thread in list((process / "task").iterdir()):
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                    threads[thread.name] = counters_of(thread)
            clock = ~int(process.name) << 3 | 2  # the result of clock_getcpuclockid(3)
            found[process.name] = Snapshot(name_of(process), time.clock_gettime_ns(clock), threads, time.monotonic())
    return found


def usage(node: str, before: dict[str, Snapshot], after: dict[str, Snapshot]) -> Iterator[Usage]:
    """Yields the usage of each thread between two snapshots. Short processes, such as agents, do not count."""
    for pid in sorted(before.keys() & after.keys(), key=int):
        old, new = before[pid], after[pid]
        seconds, rest = new.taken_at - old.taken_at, new.nanoseconds - old.nanoseconds
        for number, last in new.threads.items():
            first = old.threads.get(number, Counters(last.name, 0, 0))
            spent = last.nanoseconds - first.nanoseconds
            rest -= spent
            yield Usage(node, new.name, last.name, spent / seconds / 1e7, (last.wakeups - first.wakeups) / seconds)
        # The kernel keeps the time of an ended thread in the clock of its process, but does not show its wake-ups.
        if rest > 0:
            yield Usage(node, new.name, ENDED, rest / seconds / 1e7, 0)


def page_frames(process: Path) -> Iterator[int]:
    with open(process / "pagemap", "rb", buffering=0) as pagemap:
        for line in (process / "maps").read_text().splitlines():
            start, end = (int(address, 16) // mmap.PAGESIZE for address in line.split()[0].split("-"))
            entries = memoryview(os.pread(pagemap.fileno(), (end - start) * 8, start * 8)).cast("Q")
            yield from (entry & PAGE_FRAME for entry in entries if entry & PAGE_IS_PRESENT)


def memory_mib(init: int) -> float:
    """Returns the size of all resident pages that a host's daemons map. A page that several of them map counts once.

    A page counts in full even if other hosts map it too, so the result holds for a host that runs alone.
    """
    frames: set[int] = set()
    for process in daemons(init):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            frames.update(page_frames(process))
    if frames <= {0}:
        raise RuntimeError("/proc/PID/pagemap shows no page frames; measuring memory needs CAP_SYS_ADMIN")
    return len(frames) * mmap.PAGESIZE / 2**20
