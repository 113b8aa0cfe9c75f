"""The programs that use POSIX locks on the hosts: workload.py COMMAND ARGUMENT..."""

import fcntl
import os
import struct
import sys
import time

FLOCK = "hhqqi4x"
KINDS = {fcntl.F_RDLCK: "read", fcntl.F_WRLCK: "write"}


def say(*words):
    print(*words, flush=True)


def open_file(path):
    return os.open(path, os.O_RDWR | os.O_CREAT)


def lock(file, command, kind, start=0, length=0):
    request = struct.pack(FLOCK, kind, os.SEEK_SET, int(start), int(length), 0)
    return struct.unpack(FLOCK, fcntl.fcntl(file, command, request))


def append(directory, writer, byte):
    """Appends numbered records until /run/stop-writer exists, and holds a byte of `presence`.

    Only the lock keeps two writers from choosing the same offset. A write to /lab reaches the
    machine before it returns, so a power loss loses no acknowledgement.
    """
    lock(open_file(f"{directory}/presence"), fcntl.F_SETLK, fcntl.F_WRLCK, byte, 1)
    file = open_file(f"{directory}/records")
    acknowledgements = os.open(f"/lab/acknowledged-{writer}", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    number = 0
    while not os.path.exists("/run/stop-writer"):
        number += 1
        record = f"{writer} {number}".ljust(99).encode() + b"\n"
        lock(file, fcntl.F_SETLKW, fcntl.F_WRLCK)
        # After a short write, the next one reports the cause.
        while record:
            record = record[os.pwrite(file, record, os.fstat(file).st_size) :]
        os.fsync(file)
        os.write(acknowledgements, f"{number} {time.time_ns() // 1000000}\n".encode())
        lock(file, fcntl.F_SETLK, fcntl.F_UNLCK)
        time.sleep(0.1)


def query(path, *offsets):
    """Prints the lock that F_GETLK finds at each offset."""
    file = open_file(path)
    for offset in offsets:
        kind, _, start, length, _ = lock(file, fcntl.F_GETLK, fcntl.F_WRLCK, offset, 1)
        say(f"{KINDS[kind]} {start}+{length}" if kind in KINDS else "free")


def hold(path, kind, start, length, mode):
    """Takes a lock. With `try` it exits at once; with `wait` it waits, and stays until killed."""
    file = open_file(path)
    if mode == "wait":
        say(os.getpid())
    try:
        command = fcntl.F_SETLKW if mode == "wait" else fcntl.F_SETLK
        lock(file, command, fcntl.F_RDLCK if kind == "read" else fcntl.F_WRLCK, start, length)
        say("granted")
    except BlockingIOError:
        say("refused")
    while mode == "wait":
        time.sleep(3600)


def rate(path, begin, seconds):
    """Prints the lock/unlock pairs per second from the time `begin` on, in seconds since 1970.

    A late start shortens the measurement, so that the programs of all hosts end together. With a
    `begin` of 0 the measurement starts now.
    """
    file = open_file(path)
    take, release = (struct.pack(FLOCK, kind, 0, 0, 0, 0) for kind in (fcntl.F_WRLCK, fcntl.F_UNLCK))
    time.sleep(max(0, float(begin) - time.time()))
    began, pairs = time.time(), 0
    end = (float(begin) or began) + float(seconds)
    while not pairs or time.time() < end:
        fcntl.fcntl(file, fcntl.F_SETLKW, take)
        fcntl.fcntl(file, fcntl.F_SETLK, release)
        pairs += 1
    say(pairs / (time.time() - began))


{"append": append, "query": query, "hold": hold, "rate": rate}[sys.argv[1]](*sys.argv[2:])
