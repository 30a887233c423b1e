"""A client that contends for locks, and writes down each call."""

import itertools
import random
import threading
import time
from collections.abc import Callable, Iterator

from history import Operation
from libraries import Client, Undone, Yes

NAMES = ["a", "b", "c"]


class Worker:
    """Its pauses are part of the load. No verdict depends on their length."""

    def __init__(self, number: int, door: str, client: Client, history: list[Operation],
                 is_over: threading.Event) -> None:
        self.number, self.door, self.client = number, door, client
        self.history, self.is_over = history, is_over
        self.name = self.holder = ""
        self.trusted_until_ns = 0
        self.ways = self.ways_to_hold()

    def work(self) -> None:
        for attempt in itertools.count():
            if self.is_over.wait(random.uniform(0.02, 0.15)):
                return self.client.close()
            if random.random() < 0.1:
                self.client.close()
            self.name, self.holder = random.choice(NAMES), f"{self.number}.{attempt}"
            if self.call("acquire", self.name) == "yes" and self.call("fence") != "no":
                next(self.ways)()

    def ways_to_hold(self) -> Iterator[Callable[[], None]]:
        """The longer a TTL is, the more rarely a holder uses it up, or it would keep all others out."""
        vanishing = random.sample([self.vanish, self.renew_and_vanish], 2)
        for way in itertools.cycle([*vanishing, self.release_late, self.release_just_in_time]):
            yield from [self.hold_briefly] * random.randint(2 * self.client.ttl_s, 4 * self.client.ttl_s)
            yield way

    def hold_briefly(self) -> None:
        self.is_over.wait(random.uniform(0, 0.05))
        if random.random() < 0.3:
            self.call("renew")
        self.release()

    def vanish(self) -> None:
        self.client.close()

    def release_late(self) -> None:
        self.pause_until_trust_ends(offset_s=random.uniform(0, 2))
        self.call("renew")
        self.release()

    def release_just_in_time(self) -> None:
        self.pause_until_trust_ends(offset_s=-0.03)
        self.release()

    def renew_and_vanish(self) -> None:
        """So that the time which a renewal promises is judged too."""
        self.pause_until_trust_ends(offset_s=-self.client.ttl_s * random.uniform(0.5, 0.9))
        self.call("renew")

    def release(self) -> None:
        """As the manual advises, it is repeated until it gets an answer."""
        while self.call("release") not in ("yes", "no") and not self.is_over.wait(0.1):
            pass

    def pause_until_trust_ends(self, offset_s: float) -> None:
        self.is_over.wait((self.trusted_until_ns - time.monotonic_ns()) / 1e9 + offset_s)

    def call(self, kind: str, *arguments: str) -> str:
        """Makes one call of the client, and returns its result."""
        answer: Yes | None = None
        more: Operation = {}
        called = time.monotonic_ns()
        try:
            answer = getattr(self.client, kind)(*arguments)
            result = "no" if answer is None else "yes"
        except Undone as error:
            result, more = "undone", {"error": repr(error)[:200]}
        except self.client.errors as error:
            result, more = "unknown", {"error": repr(error)[:200]}
        returned = time.monotonic_ns()
        if answer is not None:
            more = {"trust": int(answer.trust_s * 1e9), "token": answer.token}
            self.trusted_until_ns = max(self.trusted_until_ns, called + more["trust"])
        self.history.append({"client": self.number, "door": self.door, "name": self.name,
                             "holder": self.holder, "kind": kind, "call": called, "return": returned,
                             "result": result, "ttl": self.client.ttl_s * 10**9, **more})
        return result
