"""python-redis-lock."""

import logging
import threading
import time
from collections.abc import Callable

import redis
import redis_lock
from run import TTL_MS, Attempt, run, show

logging.disable()


def new_lock(port: int, key: str, seconds: int | None, **options: object) -> redis_lock.Lock:
    return redis_lock.Lock(redis.Redis("127.0.0.1", port, socket_timeout=None), key, seconds, **options)


def is_woken(waiter: redis_lock.Lock, free: Callable[[], object]) -> bool:
    """Without a signal, the waiter would try again only after its timeout."""
    threading.Timer(0.3, free).start()
    begun = time.monotonic()
    return waiter.acquire(timeout=30) and time.monotonic() < begun + 30


def tour(port: int, key: str) -> None:
    client = redis.Redis("127.0.0.1", port)
    mine, theirs, endless = (new_lock(port, key, seconds) for seconds in (200, 200, None))
    print("acquire", mine.acquire(), theirs.acquire(blocking=False), theirs.acquire(timeout=1))
    print("state", theirs.locked(), theirs.get_owner_id() == mine.id)
    print("extend", mine.extend(400), 300 < client.ttl("lock:" + key) <= 400)
    show("extend as another", theirs.extend)
    show("release as another", theirs.release)
    print("woken by a release", is_woken(theirs, mine.release))
    print("woken by a reset", is_woken(endless, mine.reset))
    show("release after a reset", theirs.release)
    show("extend without a TTL", lambda: endless.extend(100))
    second = new_lock(port, key + "2", 200)
    print("other keys", second.acquire(), client.set(key, "a", nx=True, ex=200))
    print("woken by reset_all", is_woken(mine, lambda: redis_lock.reset_all(client)))
    while second.locked():
        time.sleep(0.02)
    print("what is no lock of the library stays", client.delete(key))
    mine.reset()

    with new_lock(port, key, 3, auto_renewal=True) as renewed:
        print("renewed", theirs.acquire(timeout=4), theirs.get_owner_id() == renewed.id)
    dead, later = new_lock(port, key, 1), new_lock(port, key, 2)
    print("after expiry", dead.acquire(), later.acquire())
    show("late release", dead.release)


def connect(port: int, key: str) -> Attempt:
    def attempt() -> Callable[[], object] | None:
        lock = new_lock(port, key, TTL_MS // 1000)
        return lock.release if lock.acquire(timeout=1) else None
    return attempt


run(tour, connect)
