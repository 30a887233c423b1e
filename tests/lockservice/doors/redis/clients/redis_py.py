"""redis-py's Lock, in whichever version is on the path."""

import importlib

from run import TTL_MS, Attempt, run, show

# After an import statement, mypy would take the folder of these tests for the library.
redis = importlib.import_module("redis")


def tour(port: int, prefix: str) -> None:
    one, other = (redis.Redis("127.0.0.1", port, client_name="tour") for _ in range(2))
    key = prefix + "k"
    mine, theirs = one.lock(key, timeout=200), other.lock(key, timeout=200)
    print("acquire", mine.acquire(), theirs.acquire(blocking=False), theirs.acquire(blocking_timeout=0.1))
    print("state", mine.owned(), theirs.owned(), theirs.locked())
    print("add", mine.extend(200), 300 < one.ttl(key) <= 400)
    print("replace", mine.extend(100, replace_ttl=True), 10 < one.ttl(key) <= 100)
    print("reacquire", mine.reacquire(), 100 < one.ttl(key) <= 200)
    if redis.VERSION >= (8, 2):  # with older ones, Redis deletes the key
        print("extend by nothing", mine.extend(0, replace_ttl=True), 100 < one.ttl(key) <= 200)
        mine.timeout = 0.0001
        print("reacquire for nothing", mine.reacquire(), 100 < one.ttl(key) <= 200)
    show("release", mine.release)

    short = one.lock(key, timeout=0.3)
    print("after expiry", short.acquire(), theirs.acquire(), short.owned())
    show("late extend", lambda: short.extend(1))
    show("late reacquire", short.reacquire)
    show("late release", short.release)
    with redis.Redis("127.0.0.1", port, db=3).lock(key) as endless:
        print("another database", endless.owned(), endless.redis.ttl(key), theirs.owned())
        endless.timeout = 200
        show("extend without a TTL", lambda: endless.extend(200, replace_ttl=True))
    show("release", theirs.release)
    pipeline = one.pipeline(transaction=False).setnx(key, b"\xff\0").expire(key, 200).get(key)
    print("pipeline", pipeline.delete(key).exists(key).execute())
    print("transaction", one.pipeline().setnx(key, "a").expire(key, 200).get(key).delete(key).execute())


def connect(port: int, key: str) -> Attempt:
    lock = redis.Redis("127.0.0.1", port).lock(key, timeout=TTL_MS / 1000)
    return lambda: lock.release if lock.acquire(blocking=False) else None


run(tour, connect)
