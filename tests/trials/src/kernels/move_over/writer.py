"""Appends numbered records to /mnt/records until /run/stop-writer exists, and ends at the first error.

/lab/acknowledged gets a line for each acknowledged record, with the time in milliseconds. Without O_DIRECT, the
client would send whole pages from its cache, and so repair records that the server has lost.
"""

import os
import sys
import time

records = os.open("/mnt/records", os.O_WRONLY | os.O_CREAT | os.O_SYNC | os.O_DIRECT)
acknowledgements = os.open("/lab/acknowledged", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
number = 0
while not os.path.exists("/run/stop-writer"):
    record = f"{number:9}\n".encode()
    if os.pwrite(records, record, number * len(record)) != len(record):
        sys.exit("short write")
    os.write(acknowledgements, f"{time.monotonic_ns() // 1000000}\n".encode())
    number += 1
    time.sleep(0.1)
