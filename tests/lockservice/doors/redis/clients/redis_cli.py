"""redis-cli, with the version of the protocol as the first argument: -2 or -3."""

import subprocess
import sys
import uuid
from collections.abc import Callable

from run import TTL_MS, Attempt, run

RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"
EXTEND = RELEASE.replace("'del', KEYS[1]", "'pexpire', KEYS[1], ARGV[2]")
TOUR = f"""PING
ECHO "two words"
CLIENT SETNAME tour
CLIENT GETNAME
GET $k
PTTL $k
SET $k "a b" NX PX 200000
set $k c ex 200 nx
GET $k
EXISTS $k $l $k
SET $k "a b" XX EX 300
SET $l c XX EX 300
EVAL "{EXTEND}" 1 $k c 300000
EVAL "{EXTEND}" 1 $k "a b" 300000
SCRIPT LOAD "{RELEASE}"
SCRIPT EXISTS 0000
EVALSHA 0000 0
EVAL "{RELEASE}" 1 $k c
EVAL "{RELEASE}" 2 $k
SELECT 1
SETNX $k d
SETNX $k d
TTL $k
EXPIRE $k 200
PEXPIRE $k 0
PEXPIRE $k 1
SELECT 16
SELECT 0
EVAL "{RELEASE}" 1 $k "a b"
SETNX $k e
SETNX $l f
UNLINK $k $l $m
DEL $k
GET
SET $k a NX XX
SET $k a NX PX soon
"""


def cli(port: int, *words: str, lines: str = "") -> str:
    command = ["redis-cli", sys.argv[1], "--no-raw", "-h", "127.0.0.1", "-p", str(port), *words]
    return subprocess.run(command, input=lines, capture_output=True, text=True, check=False).stdout


def tour(port: int, prefix: str) -> None:
    for line in cli(port, lines=TOUR.replace("$", prefix)).splitlines():
        if not line.endswith("s)"):  # how long a slow command took
            print(line)


def connect(port: int, key: str) -> Attempt:
    def attempt() -> Callable[[], object] | None:
        value = uuid.uuid4().hex
        if cli(port, "SET", key, value, "NX", "PX", str(TTL_MS)) != "OK\n":
            return None
        return lambda: cli(port, "EVAL", RELEASE, "1", key, value)
    return attempt


run(tour, connect)
