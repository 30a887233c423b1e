"""Python's libraries for Redis. Those from PyPI are imported late, since they need the newest redis-py."""

import asyncio
import queue
import threading
import uuid

import redis
from serve import TTL_S, Lock, host_and_port, serve


def pooled(address):
    """Each command takes the next of four connections, as in a busy program."""
    return redis.Redis(connection_pool=redis.BlockingConnectionPool.from_url(
        f"redis://{address}", max_connections=4, queue_class=queue.Queue))


def redis_py(client, name):
    lock = client.lock(name, timeout=TTL_S)
    return Lock(lambda _: lock.acquire(blocking=False), lambda: lock.extend(TTL_S, replace_ttl=True),
                lock.release)


def redis_py_sentinel(addresses, name):
    sentinels = redis.Sentinel(map(host_and_port, addresses.split(",")), socket_timeout=TTL_S)
    return redis_py(sentinels.master_for("mymaster"), name)


def pottery(address, name):
    from pottery import Redlock
    lock = Redlock(key=name, masters={pooled(address)}, auto_release_time=TTL_S, num_extensions=1000,
                   raise_on_redis_errors=True)
    return Lock(lambda _: lock.acquire(blocking=False), lock.extend, lock.release)


def aioredlock(address, name):
    import setuptools  # noqa: F401  it supplies the distutils that aioredlock imports
    from aioredlock import Aioredlock, LockAcquiringError, LockError
    manager, loop, held = Aioredlock([host_and_port(address)], retry_count=1), asyncio.new_event_loop(), None
    threading.Thread(target=loop.run_forever, daemon=True).start()

    def wait(call):
        return asyncio.run_coroutine_threadsafe(call, loop).result()

    def take(ttl_s):
        nonlocal held
        try:
            held = wait(manager.lock(name, ttl_s))
        except LockError as error:
            if not any(isinstance(each, LockAcquiringError) for each in (error, error.__cause__)):
                raise
            return False
    return Lock(take, lambda: wait(held.extend()), lambda: wait(held.release()))


def sherlock(address, name):
    from sherlock import RedisLock
    lock = RedisLock(name, client=pooled(address), expire=TTL_S)
    return Lock(lambda _: lock.acquire(blocking=False), lock.renew, lock.release)


def python_redis_lock(address, name):
    import redis_lock
    lock = redis_lock.Lock(pooled(address), name, TTL_S)
    return Lock(lambda _: lock.acquire(timeout=1), lock.extend, lock.release)


def celery_singleton(address, name):
    """One process queues the task and takes its lock, and the worker frees the lock."""
    from celery_singleton.backends import RedisBackend
    caller, worker = (RedisBackend(f"redis://{address}") for _ in range(2))
    return Lock(lambda ttl_s: caller.lock(name, uuid.uuid4().hex, ttl_s), None, lambda: worker.unlock(name))


serve({"redis-py": lambda address, name: redis_py(pooled(address), name),
       "redis-py-sentinel": redis_py_sentinel, "pottery": pottery, "aioredlock": aioredlock,
       "sherlock": sherlock, "python-redis-lock": python_redis_lock, "celery-singleton": celery_singleton})
