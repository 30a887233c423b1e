"""Sherlock's RedisLock."""

import redis
import sherlock
from run import TTL_MS, Attempt, run, show


def new_lock(port: int, key: str, seconds: int) -> sherlock.RedisLock:
    return sherlock.RedisLock(key, client=redis.Redis("127.0.0.1", port), expire=seconds, timeout=60)


def tour(port: int, key: str) -> None:
    mine, theirs, short = (new_lock(port, key, seconds) for seconds in (200, 200, 1))
    print("acquire", mine.acquire(), theirs.acquire(blocking=False), mine.acquire(blocking=False))
    print("locked", theirs.locked(), 100 < mine.client.ttl(key) <= 200)
    mine.expire = 400
    print("renew", mine.renew(), 300 < mine.client.ttl(key) <= 400)
    print("release", mine.release(), theirs.locked())
    print("after expiry", short.acquire(), theirs.acquire())
    print("late renew", short.renew())
    show("late release", short.release)
    show("release", theirs.release)


def connect(port: int, key: str) -> Attempt:
    lock = new_lock(port, key, TTL_MS // 1000)
    return lambda: lock.release if lock.acquire(blocking=False) else None


run(tour, connect)
