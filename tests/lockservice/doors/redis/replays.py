"""The calls of clients that no test runs, with the answers that Redis 7.0 gives to them.

A call is a line of words, in which the name of a script stands for EVALSHA and its SHA1."""

from resp import Client

SCRIPTS = {
    "redlock-rb.lock": "ceb2b2062e40c51a2b3963fd078bc71f11bdc65c",
    "redlock-rb.unlock": "8e4905cee18e7c3188d10f2b8b170e403baed34f",
    "redlock-rb.pttl": "78d2ca48a6dc9ef6892059792a3a0c5237733d64",
    "spring.obtain": "175897a4e379e99e79a54937be09226f76cdcfe5",
    "spring.delete": "356d97191f2b63031781ccc0e8e82f02e1995a90",
    "redislock9.obtain": "80a1b5f2cfccec3b7119ba7721d2127682b691a7",
    "redislock9.refresh": "a7aba3bc5d6e99b3003da8b9d80a63b9f4092ecf",
    "redislock9.release": "cf0e94b2e9ffc7e04395cf88f7583fc309985910",
    "redislock9.pttl": "6484da7d58920897fdc22b7f9afd1a3d47524ea8",
    "laravel.refresh": "d5f94f1848f0c54fff99d99dbc4d54184a157c02",
}


class Left:
    """Equals what may be left of a TTL of so many milliseconds."""

    def __init__(self, ttl: int) -> None:
        self.ttl = ttl

    def __eq__(self, other: object) -> bool:
        return isinstance(other, int) and self.ttl * 0.7 < other <= self.ttl

    def __repr__(self) -> str:
        return f"Left({self.ttl})"


class Begins:
    def __init__(self, *beginnings: str) -> None:
        self.beginnings = beginnings

    def __eq__(self, other: object) -> bool:
        return isinstance(other, str) and other.startswith(self.beginnings)

    def __repr__(self) -> str:
        return f"Begins{self.beginnings}"


OK = "+OK"
HELLO = {"server": "redis", "version": Begins("7.0."), "proto": 3, "mode": "standalone", "role": "master",
         "modules": []}

REPLAYS: dict[str, list[tuple[str, object]]] = {
    "redlock-rb": [
        ("HELLO 3", HELLO),
        ("redlock-rb.pttl 1 k", [None, -2]), ("redlock-rb.lock 1 k a 300000 no", None),
        ("redlock-rb.lock 1 k a 300000 yes", OK), ("redlock-rb.lock 1 k b 300000 yes", None),
        ("redlock-rb.unlock 1 k b", 0), ("redlock-rb.lock 1 k a 600000 no", OK),
        ("redlock-rb.pttl 1 k", ["a", Left(600000)]), ("redlock-rb.lock 1 k a 300000 yes", OK),
        ("redlock-rb.pttl 1 k", ["a", Left(300000)]), ("redlock-rb.unlock 1 k a", 1),
        ("redlock-rb.unlock 1 k a", 0),
    ],
    "Spring Integration, once UNLINK has failed": [
        ("spring.obtain 1 k b 300000", 1), ("spring.delete 1 k a", None), ("spring.delete 1 k b", 1),
    ],
    "bsm/redislock 0.9": [
        ("redislock9.obtain 1 k a 1 300000", OK), ("redislock9.obtain 1 k b 1 300000", None),
        ("redislock9.obtain 1 k a 1 600000", OK), ("redislock9.pttl 1 k a", Left(600000)),
        ("redislock9.pttl 1 k b", -3), ("redislock9.refresh 1 k b 900000", 0),
        ("redislock9.refresh 1 k a 900000", 1), ("redislock9.release 1 k b", 0),
        ("redislock9.release 1 k a", 1), ("redislock9.pttl 1 k a", -3),
    ],
    "Laravel 13": [
        ("SET k a EX 300 NX", OK), ("laravel.refresh 1 k b 900", 0), ("laravel.refresh 1 k a 900", 1),
        ("PTTL k", Left(900000)), ("DEL k", 1), ("laravel.refresh 1 k a 900", 0), ("SETNX k a", 1),
        ("laravel.refresh 1 k a 0", 1), ("laravel.refresh 1 k b 0", 0), ("TTL k", -1),
        ("laravel.refresh 1 k a 300", 1), ("PTTL k", Left(300000)), ("laravel.refresh 1 k a 0", 1),
        ("TTL k", -1), ("DEL k", 1),
    ],
}


def replay(client: Client, call: str) -> object:
    first, *rest = call.split()
    answer = client.ask("EVALSHA", SCRIPTS[first], *rest) if first in SCRIPTS else client.ask(first, *rest)
    if isinstance(answer, dict):
        assert isinstance(answer.pop("id"), int)
    return answer
