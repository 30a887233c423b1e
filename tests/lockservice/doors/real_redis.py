"""Debian's Redis on loopback: alone, or as a master with a replica and three sentinels."""

import contextlib
import os
import subprocess
import tempfile
import unittest
from collections.abc import Iterator
from typing import Any, Self

from cluster import free_port, is_listening, run, spawn, wait_until

MASTER_NAME = "mymaster"


def _ask(port: int, *words: str) -> list[str]:
    return run(["redis-cli", "-h", "127.0.0.1", "-p", str(port), *words]).split()


@contextlib.contextmanager
def _server(port: int, settings: str = "", *options: str) -> Iterator["subprocess.Popen[Any]"]:
    with tempfile.TemporaryDirectory(prefix="quorate-redis-") as folder:
        config = os.path.join(folder, "redis.conf")
        with open(config, "w", encoding="utf-8") as file:
            file.write(f"bind 127.0.0.1\nport {port}\ndir {folder}\nsave ''\n{settings}")
        with spawn(["redis-server", config, *options], stdout=subprocess.DEVNULL) as process:
            try:
                wait_until(lambda: is_listening(port), "redis-server")
                yield process
            finally:
                process.kill()


@contextlib.contextmanager
def redis() -> Iterator[int]:
    port = free_port()
    with _server(port):
        yield port


class Replicated:
    """`with` starts the servers, and waits until the sentinels could fail over. They do so when the master
    has not answered for a second. Replication is as Redis ships it: the master does not wait for it."""

    # The replica and the sentinels log in as this user, so that the master can refuse them alone.
    _DATA = ("user peer on >peer ~* &* +@all\nmasteruser peer\nmasterauth peer\n"
             "repl-diskless-sync-delay 0\n")

    def __init__(self) -> None:
        self.first_master, self.replica = free_port(), free_port()
        self.sentinels = [free_port() for _ in range(3)]

    def __enter__(self) -> Self:
        watch = "".join(f"sentinel {setting} {MASTER_NAME} {value}\n" for setting, value in (
            ("monitor", f"127.0.0.1 {self.first_master} 2"), ("auth-user", "peer"), ("auth-pass", "peer"),
            ("down-after-milliseconds", 1000), ("failover-timeout", 3000)))
        with contextlib.ExitStack() as stack:
            self._master = stack.enter_context(_server(self.first_master, self._DATA))
            follow = f"replicaof 127.0.0.1 {self.first_master}\n"
            stack.enter_context(_server(self.replica, self._DATA + follow))
            wait_until(lambda: "state=online" in "".join(_ask(self.first_master, "INFO")), "the replica")
            for port in self.sentinels:
                stack.enter_context(_server(port, watch, "--sentinel"))
            wait_until(lambda: all(map(self._knows_all, self.sentinels)), "the sentinels to meet")
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *failure: object) -> None:
        self._stack.close()

    @staticmethod
    def _knows_all(sentinel: int) -> bool:
        return "slaves=1,sentinels=3" in "".join(_ask(sentinel, "INFO", "sentinel"))

    def addresses(self) -> str:
        """Those of the sentinels, with commas between them."""
        return ",".join(f"127.0.0.1:{port}" for port in self.sentinels)

    def has_failed_over(self) -> bool:
        return all(_ask(port, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", MASTER_NAME)[1] == str(self.replica)
                   for port in self.sentinels)

    def kill_master(self) -> None:
        self._master.kill()
        self._master.wait()

    @contextlib.contextmanager
    def cut_off_master(self) -> Iterator[None]:
        """The master serves neither its replica nor the sentinels, while clients still reach it."""
        _ask(self.first_master, "ACL", "SETUSER", "peer", "-@all")
        _ask(self.first_master, "CLIENT", "KILL", "USER", "peer")
        try:
            yield
        finally:
            _ask(self.first_master, "ACL", "SETUSER", "peer", "+@all")


class AtRedis(unittest.TestCase):
    port: int

    @classmethod
    def setUpClass(cls) -> None:
        cls.port = cls.enterClassContext(redis())


class AtSentinel(unittest.TestCase):
    servers: Replicated

    @classmethod
    def setUpClass(cls) -> None:
        cls.servers = cls.enterClassContext(Replicated())
