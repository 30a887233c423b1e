"""Workers that contend for locks through one address while the leader is killed."""

import contextlib
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from cluster import Cluster, wait_until

# No lease expires during a test, so any two holders at a time are one too many.
TTL_S = 1800
GRANTS = 6
WORKERS_PER_LOCK = 3


class Client(NamedTuple):
    """Of one lock. `release` is also called by a worker that does not hold it."""
    acquire: Callable[[], bool]
    release: Callable[[], object]


class Contest:
    """The workers of one lock. A holder keeps it for as long as `may_release` is not set."""

    def __init__(self, errors: tuple[type[Exception], ...], hold_s: float = 0.005) -> None:
        self.errors = errors
        self.hold_s = hold_s
        self.holders: list[Client] = []
        self.holders_max = 0
        self.grants = 0
        self.is_kept = False
        self.is_over = False
        self.may_release = threading.Event()
        self.may_release.set()

    def work(self, client: Client) -> None:
        while not self.is_over:
            with contextlib.suppress(*self.errors):
                if client.acquire():
                    self._hold(client)
            # An acquire that has failed may have taken the lock all the same.
            wait_until(lambda: self.is_over or self._release(client), "the answer to a release")
            time.sleep(0.005)

    def _hold(self, client: Client) -> None:
        self.holders.append(client)
        self.holders_max = max(self.holders_max, len(self.holders))
        self.grants += 1
        time.sleep(self.hold_s)
        if not self.may_release.is_set():
            self.is_kept = True
            self.may_release.wait()
        self.holders.remove(client)

    def _release(self, client: Client) -> bool:
        with contextlib.suppress(*self.errors):
            client.release()
            return True
        return False

    def await_grants(self) -> None:
        goal = self.grants + GRANTS
        wait_until(lambda: self.grants >= goal, "further grants")


def contend(cluster: Cluster, connect: Callable[[str], Client], *errors: type[Exception]) -> None:
    """One lock is kept by its holder across the failover, and another one goes from hand to hand.
    The servers are gone afterwards."""
    kept, busy = Contest(errors), Contest(errors)
    clients = [(contest, connect(name)) for contest, name in ((kept, "kept"), (busy, "busy"))
               for _ in range(WORKERS_PER_LOCK)]
    with ThreadPoolExecutor(len(clients)) as pool:
        workers = [pool.submit(contest.work, client) for contest, client in clients]
        try:
            busy.await_grants()
            kept.may_release.clear()
            wait_until(lambda: kept.is_kept, "a holder")
            cluster.leader().kill()
            cluster.leader()
            busy.await_grants()
            kept.may_release.set()
            kept.await_grants()
        finally:
            kept.is_over = busy.is_over = True
            kept.may_release.set()
            for server in cluster.running():
                server.kill()  # this ends the requests that wait
            for worker in workers:
                worker.result()
    if (kept.holders_max, busy.holders_max) != (1, 1):
        raise AssertionError(f"holders at a time: {kept.holders_max} and {busy.holders_max}")
