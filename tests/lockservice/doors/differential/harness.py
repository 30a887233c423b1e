"""Sends the same seeded operations to a real server and to a door of three servers, and compares the answers.

    QUORATE_SEEDS=200 QUORATE_FIRST_SEED=1 differential/etcd_test

A difference passes only through `Play.allow`, which names a row or a bold paragraph of the manual's section
"What differs". The door is asked first. If it refuses as a row says, the real server is not asked, so both
keep the same state. Each seed has its own names, so all seeds share the servers.
"""

import collections
import contextlib
import http.client
import json
import os
import random
import re
import select
import sys
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from cluster import PATIENCE_S, Cluster

FIRST_SEED = int(os.environ.get("QUORATE_FIRST_SEED", "1"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("QUORATE_SEEDS", "5")))
STEPS = 50
FAILURES_MAX = 10
REAL, DOOR = 0, 1


class Pair(NamedTuple):
    """One thing, as each side has it."""
    real: Any
    door: Any


def for_side(side: int, request: Any) -> Any:
    """Replaces each Pair in a request."""
    if isinstance(request, Pair):
        return request[side]
    if isinstance(request, dict):
        return {name: for_side(side, part) for name, part in request.items()}
    return [for_side(side, part) for part in request] if isinstance(request, list) else request


def expect_same(real: Any, door: Any, what: str = "the answer") -> None:
    assert real == door, f"{what} differs\n  real: {real}\n  door: {door}"


class Numbering:
    """Revisions, indexes or zxids. The sides count differently, but must agree on equality and order."""

    def __init__(self) -> None:
        self.pairs = [Pair(0, 0)]

    def match(self, real: int, door: int) -> None:
        if (real, door) in self.pairs:
            return
        for known in self.pairs:
            assert (real - known.real) * (door - known.door) > 0, f"{Pair(real, door)} contradicts {known}"
        self.pairs.append(Pair(real, door))

    def of_real(self, real: int) -> Pair:
        return next(each for each in self.pairs if each.real == real)


class Http(http.client.HTTPConnection):
    """A connection that is kept, and whose answer can be read later."""

    def __init__(self, port: int) -> None:
        super().__init__("127.0.0.1", port, timeout=PATIENCE_S)

    def begin(self, method: str, target: str, body: Any = "") -> "Http":
        self.request(method, target, (body if isinstance(body, str) else json.dumps(body)).encode())
        return self

    def has_answer(self) -> bool:
        return bool(select.select([self.sock], [], [], 0)[0])

    def answer(self) -> tuple[int, Any]:
        response = self.getresponse()
        self.headers, text = response.headers, response.read().decode()
        is_json = text and response.headers.get_content_type() == "application/json"
        return response.status, json.loads(text) if is_json else text


class Play(contextlib.ExitStack):
    """One seed."""

    http_port: int  # of a server, whichever door is compared

    def __init__(self, seed: int, ports: Pair, rows: collections.Counter[str]) -> None:
        super().__init__()
        self.seed, self.ports, self.rows = seed, ports, rows
        self.random = random.Random(seed)
        self.transcript: list[str] = []

    @classmethod
    def prepare(cls, ports: Pair) -> None:
        """Runs once, before all seeds."""

    def begin(self) -> dict[Callable[[], Any], int]:
        """Returns the operations, with their weights."""
        raise NotImplementedError

    def finish(self) -> None:
        raise NotImplementedError

    def play(self) -> None:
        """Each seed favours other operations."""
        operations = self.begin()
        weights = [weight * self.pick(1, 1, 3) for weight in operations.values()]
        for operation in self.random.choices(list(operations), weights, k=STEPS):
            operation()
        self.finish()

    def pick(self, *choices: Any) -> Any:
        return self.random.choice(choices)

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def some(self, make: Callable[[], Any], least: int, most: int) -> list[Any]:
        return [make() for _ in range(self.random.randint(least, most))]

    def http(self, port: int) -> Http:
        return self.enter_context(contextlib.closing(Http(port)))

    def note(self, *parts: Any) -> None:
        self.transcript.append(" ".join(map(str, parts)))

    def allow(self, row: str, applies: Any = True) -> bool:
        """Counts a difference if the row applies."""
        if applies:
            assert row in self.rows, f'"What differs" has no row "{row}"'
            self.rows[row] += 1
        return bool(applies)


def rows_of(page: str) -> Sequence[str]:
    with open(os.path.realpath(f"{__file__}/../../../../../docs/locks/{page}"), encoding="utf-8") as file:
        section = file.read().split("\n## What differs")[1].split("\n## ")[0]
    rows = re.findall(r"^\| (.+?) \|", section, re.MULTILINE)[1:]
    paragraphs = re.findall(r"^\*\*(.+?)\.\*\*", section, re.MULTILINE)
    return rows + [each.lower() if each[1].islower() else each for each in paragraphs]


def main(kind: type[Play], page: str, door: str, real: contextlib.AbstractContextManager[int]) -> None:
    rows = collections.Counter(dict.fromkeys(rows_of(page), 0))
    failed = []
    with real as port, Cluster(doors=tuple({door, "http"})) as cluster:
        ports = Pair(port, [server.ports[door] for server in cluster.servers])
        kind.http_port = cluster.servers[0].ports["http"]
        kind.prepare(ports)
        for seed in SEEDS:
            with kind(seed, ports, rows) as play:
                try:
                    play.play()
                except (AssertionError, OSError) as failure:
                    print(*play.transcript, f"FAILED: seed {seed}: {failure}\n", sep="\n", flush=True)
                    failed.append(seed)
            if len(failed) == FAILURES_MAX:
                break
    for row, count in rows.most_common():
        print(f"{count:7} {row}")
    print(f"seeds {FIRST_SEED} to {seed}; with a difference that {page} does not list: {failed or 'none'}")
    sys.exit(1 if failed else 0)
