"""What the clients in Python have in common. touring.py says what they do."""

import contextlib
import os
import random
import sys
import threading
import time
from collections.abc import Callable

TTL_MS = 2000

# Tries once. Returns what frees the lock, or None if it is busy. Both may raise if the server fails.
Attempt = Callable[[], Callable[[], object] | None]


def show(what: str, action: Callable[[], object]) -> None:
    """Prints what a call answers, or the kind of its error."""
    try:
        print(what, action())
    except Exception as error:
        print(what, "fails with", type(error).__name__)


def contend(worker: int, attempt: Attempt) -> None:
    while True:
        asked = time.monotonic()
        with contextlib.suppress(Exception):
            if release := attempt():
                entered = time.monotonic()
                time.sleep(0.05)
                os.write(1, f"{worker} {asked} {entered} {time.monotonic()}\n".encode())
                release()
        time.sleep(random.uniform(0.02, 0.1))


def run(tour: Callable[[int, str], None], connect: Callable[[int, str], Attempt]) -> None:
    mode, port, key = sys.argv[-3:]
    if mode == "tour":
        return tour(int(port), key)
    for worker in range(3):
        threading.Thread(target=contend, args=(worker, connect(int(port), key))).start()
    threading.Event().wait()  # pools of threads take no work once the main thread has ended
