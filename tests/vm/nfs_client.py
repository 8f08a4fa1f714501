"""Runs in a guest of nfs.sh: holds a lock, writes files until /run/stop exists, and prints each number once it is synced."""

import fcntl
import os
import time


def write_synced(descriptor: int, number: int) -> None:
    os.write(descriptor, b"%d\n" % number)
    os.fsync(descriptor)


def main() -> None:
    # If the lock is lost, Linux fails each further write to this file.
    locked = os.open("/mnt/locked", os.O_WRONLY | os.O_CREAT)
    fcntl.lockf(locked, fcntl.LOCK_EX)
    number = 0
    while not os.path.exists("/run/stop"):
        number += 1
        file = os.open(f"/mnt/file{number}", os.O_WRONLY | os.O_CREAT)
        write_synced(file, number)
        os.close(file)
        write_synced(locked, number)
        print(number, flush=True)
        time.sleep(0.2)


main()
