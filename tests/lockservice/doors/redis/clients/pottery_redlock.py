"""Pottery's Redlock."""

import pottery
import redis
from run import TTL_MS, Attempt, run, show


def new_lock(port: int, key: str, seconds: float) -> pottery.Redlock:
    return pottery.Redlock(key=key, masters={redis.Redis("127.0.0.1", port)}, auto_release_time=seconds)


def tour(port: int, key: str) -> None:
    mine, theirs, short = (new_lock(port, key, seconds) for seconds in (200, 200, 1))
    print("acquire", mine.acquire(), theirs.acquire(blocking=False), theirs.acquire(timeout=0.1))
    print("locked", 100 < mine.locked() <= 200, theirs.locked())
    mine.auto_release_time = 400
    print("extend", mine.extend(), 300 < mine.locked() <= 400)
    show("extend as another", theirs.extend)
    show("release as another", theirs.release)
    show("release", mine.release)
    print("after expiry", short.acquire(), theirs.acquire(), short.locked())
    show("late release", short.release)
    show("release", theirs.release)


def connect(port: int, key: str) -> Attempt:
    lock = new_lock(port, key, TTL_MS / 1000)
    return lambda: lock.release if lock.acquire(blocking=False) else None


run(tour, connect)
