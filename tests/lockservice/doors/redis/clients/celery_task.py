"""celery-singleton, with Celery's queue in memory."""

import uuid
from collections.abc import Callable

import celery
import celery_singleton
from celery_singleton.backends import RedisBackend
from run import TTL_MS, Attempt, run, show


def tour(port: int, prefix: str) -> None:
    app = celery.Celery(broker="memory://", backend="cache+memory://")
    app.conf.update(singleton_backend_url=f"redis://127.0.0.1:{port}", singleton_key_prefix=prefix,
                    singleton_lock_expiry=200)

    @app.task(base=celery_singleton.Singleton)
    def task(number: int) -> int:
        return number

    first, other = task.delay(1).id, task.delay(2).id
    print("queued", first != other, task.delay(1).id == first)
    task.raise_on_duplicate = True
    show("a duplicate", lambda: task.delay(1))
    print("done", task.apply([1]).get(), task.delay(1).id != first)
    backend = task.singleton_backend
    print("keys", sorted(backend.redis.keys(prefix + "*")))
    print("without a TTL", backend.lock(prefix + "k", "a"), backend.lock("not " + prefix, "b", 200))
    celery_singleton.clear_locks(app)
    print("cleared", backend.redis.keys(prefix + "*"), backend.get("not " + prefix))
    print("queued anew", task.delay(2).id != other)


def connect(port: int, key: str) -> Attempt:
    backend = RedisBackend(f"redis://127.0.0.1:{port}")

    def attempt() -> Callable[[], object] | None:
        return (lambda: backend.unlock(key)) if backend.lock(key, uuid.uuid4().hex, TTL_MS // 1000) else None
    return attempt


run(tour, connect)
