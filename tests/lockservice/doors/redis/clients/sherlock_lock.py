"""Sherlock's RedisLock."""

import redis
import sherlock
from run import TTL_MS, Attempt, run, show


def new_lock(port: int, key: str, seconds: int | None, fencing: bool = False) -> sherlock.RedisLock:
    client = redis.Redis("127.0.0.1", port)
    return sherlock.RedisLock(key, client=client, expire=seconds, timeout=60, fencing=fencing)


def tour(port: int, key: str) -> None:
    mine, theirs, short = (new_lock(port, key, seconds) for seconds in (200, 200, 1))
    print("acquire", mine.acquire(), theirs.acquire(blocking=False), mine.acquire(blocking=False))
    print("locked", theirs.locked(), 100 < mine.client.ttl(key) <= 200)
    mine.expire = 400
    print("renew", mine.renew(), 300 < mine.client.ttl(key) <= 400)
    mine.expire = None
    print("renew for ever", mine.renew(), mine.client.ttl(key))
    print("release", mine.release(), theirs.locked())
    print("after expiry", short.acquire(), theirs.acquire())
    print("late renew", short.renew())
    show("late release", short.release)
    show("release", theirs.release)
    tokens = [0]
    for seconds in (200, None, 200):
        mine, theirs = (new_lock(port, key, seconds, fencing=True) for _ in range(2))
        print("fenced", mine.acquire(), mine.fencing_token > max(tokens), theirs.acquire(blocking=False))
        tokens.append(mine.fencing_token)
        print("renew and release", mine.renew(), mine.release(), theirs.locked())


def connect(port: int, key: str) -> Attempt:
    lock = new_lock(port, key, TTL_MS // 1000)
    return lambda: lock.release if lock.acquire(blocking=False) else None


run(tour, connect)
