"""The calls of clients that cannot be installed here, with the answers that Redis 7.0 gives to them.

A call is a line of words, in which the name of a script stands for EVALSHA and its SHA1."""

from resp import Client

SCRIPTS = {
    "redsync.release": "e950836ed1e694540c503ef9972b8de518044d3b",
    "redsync.touch": "d75bb8b5bd13532ddedd17762e772346e39b321e",
    "redsync.touch-or-set": "b6b55c439e02c6f52ffb8be7ec8c0d0ac816ea79",
    "redlock-rb.lock": "ceb2b2062e40c51a2b3963fd078bc71f11bdc65c",
    "redlock-rb.unlock": "8e4905cee18e7c3188d10f2b8b170e403baed34f",
    "redlock-rb.pttl": "78d2ca48a6dc9ef6892059792a3a0c5237733d64",
    "spring.obtain": "175897a4e379e99e79a54937be09226f76cdcfe5",
    "spring.renew": "879e0f7b8d83c3266d4e996627438c05dbda0b89",
    "spring.unlink": "f0f9038aa2b6d6c3436c72d147573ea2a58f0ef2",
    "spring.delete": "356d97191f2b63031781ccc0e8e82f02e1995a90",
    "shedlock.delete": "194f3902b2dd08557818d09fc2e7682d91480e53",
    "shedlock.update": "67256370c2d1c87e2250898075542b1a7fa5b917",
    "redislock10.obtain": "eb0c00d98f6f33b4262419a509002884540f30be",
    "redislock10.refresh": "5a22d7e8431313862816d4416b5e46dd70fc340d",
    "redislock10.release": "9470c810040e272ee6c579d8d4331aaf6332a7b1",
    "redislock10.pttl": "66e1084c2d842a7e8c271925aae90219fac4e129",
    "redislock9.obtain": "80a1b5f2cfccec3b7119ba7721d2127682b691a7",
    "redislock9.refresh": "a7aba3bc5d6e99b3003da8b9d80a63b9f4092ecf",
    "redislock9.release": "cf0e94b2e9ffc7e04395cf88f7583fc309985910",
    "redislock9.pttl": "6484da7d58920897fdc22b7f9afd1a3d47524ea8",
    "redis-py.release": "c3f8721cbb97f72bc19e972846bd7aaf91901658",
    "redis-py.extend": "f335028e570b0f7f958d558097d9857b8dd9b09b",
    "redis-py.reacquire": "86adac77e1e4eac7090cbbe12386ad98a2b4124c",
    "aioredlock.set": "c75a9bf1538efcdb1f383acc3e273c5089d57e58",
    "aioredlock.ttl": "f908d3f43dbcabc68fc0c9ecaf1fa4a285ecdb0a",
    "aioredlock.unset": "241e4ca540a1cc4ec1f32d9eb9f879e607d7e6e5",
    "go-zero.lock": "dbecad63894903ddf755d05d73a3eb7432ef75c0",
    "go-zero.release": "e04ea1352c46ae16a15753d4960bee821bf3b3fa",
    "laravel.refresh": "d5f94f1848f0c54fff99d99dbc4d54184a157c02",
    "murlock.lock": "4181d5af82ff00f12fe8f2952fed7db5774fc369",
    "murlock.unlock": "36c51548bc94e82390cca93961e4cfcd20a2c1f7",
    "pottery.extend": "ba015a80261b616e7a62d35df0b8e3edbe6c9414",
    "pottery.locked": "f5f7bd3a3aa4a63c507c1155c5ea1219b350d992",
    "pottery.release": "a4aada0b36710970eedaaaeec4a6b7d8c78c4f80",
    "redis-kit.acquire": "6d3be821fec3ee441e2e0099186b83490d711fdd",
    "redis-kit.extend": "c2b348917d23acc28b1c31a7efdb419eed04c7f7",
    "redis-kit.release": "83ddeb8769fe02bdc67367192ee8a6f61e11a7a8",
    "sherlock.acquire": "7bcdefae3714859f68f1f2377bddae74a1af9391",
    "sherlock.release": "bfb9f817b2e860fe4fc58656b2bf657d3fdc2be1",
    "sherlock.renew": "8a7fdef25bdef981900f982f5773edaf35000372",
    "universal.batch": "514d8d1b08387624661da2a9098d3949b633eb3a",
    "universal.extend": "e218d686a8f90368e5cd45074f06ce766cad9987",
    "universal.inspect": "994908155dadb1bed08a5af6dee7fedf956c4826",
    "universal.prolong": "c000e088bd4aca36ab429d3b7a16fc736f4cb6f1",
    "universal.release": "fd83166fb3d7235e3ace652b700c9e217c1adc1f",
    "warlock.touch": "78d3bb55c589f1b2edf66f3527f5017f8dfcd6bb",
    "warlock.unlock": "5cc368fb92acd8fee3a986dc8e971d6cf28c3b44",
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
NO = "-ERR ERROR"
HELLO = {"server": "redis", "version": Begins("7.0."), "proto": 3, "mode": "standalone", "role": "master",
         "modules": []}

REPLAYS: dict[str, list[tuple[str, object]]] = {
    "redsync": [
        ("hello 3", HELLO),
        ("set k a ex 300 nx", OK), ("set k b px 300000 nx", None), ("redsync.release 1 k b", 0),
        ("redsync.touch 1 k b 600000", 0), ("redsync.touch-or-set 1 k b 600000", 0),
        ("redsync.touch 1 k a 600000", 1), ("pttl k", Left(600000)), ("get k", "a"),
        ("redsync.touch-or-set 1 k a 900000", 1), ("pttl k", Left(900000)),
        ("redsync.release 1 k a", 1), ("redsync.release 1 k a", -1), ("redsync.touch 1 k a 600000", 0),
        ("redsync.touch-or-set 1 k a 300000", 1), ("redsync.release 1 k a", 1),
        ("evalsha " + "0" * 64 + " 1 k a", Begins("-NOSCRIPT")),
    ],
    "redlock-rb": [
        ("HELLO 3", HELLO),
        ("redlock-rb.pttl 1 k", [None, -2]), ("redlock-rb.lock 1 k a 300000 no", None),
        ("redlock-rb.lock 1 k a 300000 yes", OK), ("redlock-rb.lock 1 k b 300000 yes", None),
        ("redlock-rb.unlock 1 k b", 0), ("redlock-rb.lock 1 k a 600000 no", OK),
        ("redlock-rb.pttl 1 k", ["a", Left(600000)]), ("redlock-rb.lock 1 k a 300000 yes", OK),
        ("redlock-rb.pttl 1 k", ["a", Left(300000)]), ("redlock-rb.unlock 1 k a", 1),
        ("redlock-rb.unlock 1 k a", 0),
    ],
    "Spring Integration": [
        ("HELLO 3", HELLO),
        ("spring.obtain 1 k a 300000", 1), ("spring.obtain 1 k b 300000", None),
        ("spring.obtain 1 k a 600000", 1), ("PTTL k", Left(600000)), ("spring.renew 1 k b 900000", None),
        ("spring.renew 1 k a 900000", 1), ("PTTL k", Left(900000)), ("spring.unlink 1 k b", None),
        ("spring.unlink 1 k a", 1), ("spring.unlink 1 k a", None), ("spring.renew 1 k a 900000", None),
        ("spring.obtain 1 k b 300000", 1), ("spring.delete 1 k a", None), ("spring.delete 1 k b", 1),
    ],
    "ShedLock": [
        ("SET k a NX PX 300000", OK), ("SET k b NX PX 300000", None), ("SET k a XX PX 600000", OK),
        ("PTTL k", Left(600000)), ("DEL k", 1), ("DEL k", 0), ("SET k a XX PX 600000", None),
    ],
    "ShedLock with safeUpdate": [
        ("SET k a NX PX 600000", OK), ("shedlock.update 1 k b 300000", 0),
        ("shedlock.update 1 k a 300000", 1), ("PTTL k", Left(300000)), ("shedlock.delete 1 k b", 0),
        ("shedlock.delete 1 k a", 1), ("shedlock.delete 1 k a", 0),
    ],
    "bsm/redislock 0.10": [
        ("hello 3", HELLO),
        ("redislock10.obtain 2 k l a-meta 1 300000", OK), ("redislock10.obtain 2 l m b 1 300000", None),
        ("exists m", 0), ("redislock10.obtain 2 k l a-meta 1 600000", OK),
        ("redislock10.obtain 2 l m a-meta 1 600000", None), ("redislock10.pttl 2 k l a-meta", Left(600000)),
        ("redislock10.pttl 2 k l b", None), ("redislock10.refresh 2 k m a-meta 900000", None),
        ("redislock10.refresh 2 k l a-meta 900000", OK), ("redislock10.pttl 2 k l a-meta", Left(900000)),
        ("redislock10.release 2 k m a-meta", None), ("exists k l", 2),
        ("redislock10.release 2 k l a-meta", OK), ("redislock10.release 2 k l a-meta", None),
        ("redislock10.obtain 1 k a-old 1 300000", OK), ("redislock10.obtain 1 k b-new 1 600000", None),
        ("redislock10.obtain 1 k a-new 1 600000", OK), ("redislock10.pttl 1 k a-new", Left(600000)),
        ("redislock10.release 1 k a-old", None), ("redislock10.release 1 k a-new", OK),
    ],
    "bsm/redislock 0.9": [
        ("redislock9.obtain 1 k a 1 300000", OK), ("redislock9.obtain 1 k b 1 300000", None),
        ("redislock9.obtain 1 k a 1 600000", OK), ("redislock9.pttl 1 k a", Left(600000)),
        ("redislock9.pttl 1 k b", -3), ("redislock9.refresh 1 k b 900000", 0),
        ("redislock9.refresh 1 k a 900000", 1), ("redislock9.release 1 k b", 0),
        ("redislock9.release 1 k a", 1), ("redislock9.pttl 1 k a", -3),
    ],
    "redis-py 8": [
        ("HELLO 3", HELLO),
        ("CLIENT MAINT_NOTIFICATIONS ON moving-endpoint-type internal-ip", Begins("-ERR")),
        # Redis knows SETINFO from 7.2 on, and the client takes either answer.
        ("CLIENT SETINFO LIB-NAME redis-py", Begins(OK, "-ERR")),
        ("CLIENT SETINFO LIB-VER 8.0.0", Begins(OK, "-ERR")),
        ("SELECT 2", OK), ("SET k a NX PX 300000", OK), ("SET k b NX PX 300000", None),
        ("redis-py.extend 1 k b 300000 0", 0), ("redis-py.extend 1 k a 300000 0", 1),
        ("PTTL k", Left(600000)), ("redis-py.extend 1 k a 0 1", 1), ("redis-py.extend 1 k b 0 1", 0),
        ("redis-py.reacquire 1 k a 0", 1), ("redis-py.reacquire 1 k b 0", 0), ("PTTL k", Left(600000)),
        ("redis-py.reacquire 1 k a 300000", 1), ("PTTL k", Left(300000)),
        ("redis-py.extend 1 k a 900000 1", 1), ("PTTL k", Left(900000)),
        ("redis-py.release 1 k a", 1), ("GET k", None), ("SETNX k a", 1), ("redis-py.extend 1 k a 0 1", 0),
        ("redis-py.extend 1 k a 300000 1", 0), ("redis-py.release 1 k a", 1),
    ],
    "Laravel 13": [
        ("SET k a EX 300 NX", OK), ("laravel.refresh 1 k b 900", 0), ("laravel.refresh 1 k a 900", 1),
        ("PTTL k", Left(900000)), ("DEL k", 1), ("laravel.refresh 1 k a 900", 0), ("SETNX k a", 1),
        ("laravel.refresh 1 k a 0", 1), ("laravel.refresh 1 k b 0", 0), ("TTL k", -1),
        ("laravel.refresh 1 k a 300", 1), ("PTTL k", Left(300000)), ("laravel.refresh 1 k a 0", 1),
        ("TTL k", -1), ("DEL k", 1),
    ],
    "Pottery": [
        ("pottery.locked 1 k a", 0), ("SET k a NX PX 300000", OK), ("pottery.locked 1 k b", 0),
        ("pottery.extend 1 k a 900000", 1), ("pottery.locked 1 k a", Left(900000)),
        ("pottery.release 1 k b", 0), ("pottery.release 1 k a", 1),
    ],
    "Sherlock": [
        ("sherlock.acquire 1 k a 300", 1), ("sherlock.acquire 1 k a 300", 0), ("PTTL k", Left(300000)),
        ("sherlock.renew 1 k b 900", 0), ("sherlock.renew 1 k a 900", 1), ("PTTL k", Left(900000)),
        ("sherlock.release 1 k b", 0), ("sherlock.release 1 k a", 1), ("GET k", None),
    ],
    "aioredlock": [
        ("aioredlock.ttl 1 k a", NO), ("aioredlock.set 1 k a 300000", OK),
        ("aioredlock.set 1 k b 300000", NO), ("aioredlock.set 1 k a 900000", OK),
        ("aioredlock.ttl 1 k a", Left(900)), ("aioredlock.ttl 1 k b", NO), ("aioredlock.unset 1 k b", NO),
        ("aioredlock.unset 1 k a", 1), ("aioredlock.unset 1 k a", OK),
    ],
    "redlock-universal": [
        ("universal.inspect 1 k", None), ("universal.prolong 1 k a 100 300000", [-1, -2]),
        ("SET k a PX 300000 NX", OK), ("universal.prolong 1 k b 100 900000", [-1, Left(300000)]),
        ("universal.prolong 1 k a 100 300000", [1, Left(300000)]), ("universal.extend 1 k a 900000", 1),
        ("universal.inspect 1 k", ["a", Left(900000)]), ("universal.release 1 k a", 1),
        ("universal.batch 2 l m a b 300000", [1, 2]), ("universal.batch 2 k m c d 300000", [0, 2, "m"]),
        ("universal.inspect 1 k", None), ("universal.inspect 1 m", ["b", Left(300000)]),
        ("universal.release 1 l b", 0), ("universal.release 1 l a", 1), ("universal.release 1 m b", 1),
    ],
    "@redis-kit/lock": [
        ("redis-kit.acquire 2 k l a 300000", 1), ("redis-kit.acquire 2 l m b 300000", 0),
        ("redis-kit.extend 2 k m a 900000", 0), ("redis-kit.extend 2 k l a 900000", 1),
        ("PTTL l", Left(900000)), ("redis-kit.release 2 k l b", 0), ("redis-kit.release 2 k l a", 2),
    ],
    "node-redis-warlock": [
        ("SET k a PX 300000 NX", OK), ("warlock.touch 3 k 900000 b", 0), ("warlock.touch 3 k 900000 a", OK),
        ("PTTL k", Left(900000)), ("warlock.unlock 1 k b", 0), ("warlock.unlock 1 k a", 1),
    ],
    "MurLock": [
        ("murlock.lock 1 k a 900000", 1), ("murlock.lock 1 k b 900000", 0), ("murlock.lock 1 k a 1", 1),
        ("PTTL k", Left(900000)), ("murlock.unlock 1 k b", 0), ("murlock.unlock 1 k a", 1),
    ],
    "go-zero": [
        ("go-zero.lock 1 k a 300000", OK), ("go-zero.lock 1 k b 300000", None),
        ("go-zero.lock 1 k a 900000", Begins("OK", OK)), ("PTTL k", Left(900000)),
        ("go-zero.release 1 k b", 0), ("go-zero.release 1 k a", 1),
    ],
}


def replay(client: Client, call: str) -> object:
    first, *rest = call.split()
    answer = client.ask("EVALSHA", SCRIPTS[first], *rest) if first in SCRIPTS else client.ask(first, *rest)
    if isinstance(answer, dict):
        assert isinstance(answer.pop("id"), int)
    return answer
