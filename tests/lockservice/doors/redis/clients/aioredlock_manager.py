"""aioredlock."""

import asyncio
import logging

import setuptools  # noqa: F401  it supplies the distutils that aioredlock imports
import aioredlock
from run import TTL_MS, Attempt, run, show

logging.disable()


def new_manager(port: int, tries: int) -> aioredlock.Aioredlock:
    return aioredlock.Aioredlock([("127.0.0.1", port)], retry_count=tries)


def tour(port: int, key: str) -> None:
    wait = asyncio.Runner().run
    one, other, patient = (new_manager(port, tries) for tries in (1, 1, 1000))
    mine = wait(one.lock(key, 200))
    print("lock", mine.valid, wait(other.is_locked(key)))
    show("lock again", lambda: wait(other.lock(key, 200)))
    wait(one.extend(mine, 400))
    print("extend", 300 < wait(other.get_lock(key, mine.id)).lock_timeout <= 400)
    show("get as another", lambda: wait(other.get_lock(key, "another")))
    print("unlock", wait(one.unlock(mine)), wait(other.is_locked(key)))
    show("unlock again", lambda: wait(one.unlock(mine)))
    show("get a free lock", lambda: wait(other.get_lock(key, mine.id)))
    short, later = wait(patient.lock(key, 1)), wait(patient.lock(key, 200))
    show("late unlock", lambda: wait(patient.unlock(short)))
    show("unlock", lambda: wait(patient.unlock(later)))


def connect(port: int, key: str) -> Attempt:
    wait, manager = asyncio.Runner().run, new_manager(port, 1)

    def attempt():
        lock = wait(manager.lock(key, TTL_MS / 1000))
        return lambda: wait(lock.release())
    return attempt


run(tour, connect)
