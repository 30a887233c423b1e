"""Four kinds of client that take one name, each in the way of its own manual."""

import abc
import contextlib
import os
import subprocess
import time
from collections.abc import Sequence

from cluster import LOCKCTL, spawn
from libraries import RedisPy, Undone

NAME = "/locks/one"
# Shorter than some faults, so that locks are lost and sessions end.
TTL_S = 5


class Contender(abc.ABC):
    @abc.abstractmethod
    def take(self) -> int | None:
        """The token. `release` follows in any case."""

    @abc.abstractmethod
    def works(self) -> bool:
        """Whether the holder has done some work since this call began."""

    @abc.abstractmethod
    def release(self) -> None: ...


class Program(Contender):
    process: "subprocess.Popen[bytes] | None" = None

    def start(self, command: Sequence[str]) -> None:
        # etcdctl takes each of its options from the environment too.
        self.process = spawn(command, env={"PATH": os.environ["PATH"], "ETCDCTL_API": "3"},
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def ask(self, line: str) -> str:
        """Empty if the program has ended."""
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(f"{line}\n".encode())
        return self.process.stdout.readline().decode().strip()

    def token(self) -> int | None:
        answer = self.ask("take")
        return int(answer) if answer.isdigit() else None

    def works(self) -> bool:
        return self.ask("work") == "work"

    def finish(self) -> int:
        self.process.communicate()
        return self.process.returncode


class Curator(Program):
    """zookeeper/curator/Holder.java, which stops working at SUSPENDED."""

    def __init__(self, program: Sequence[str], hosts: str) -> None:
        self.start([*program, hosts, NAME, str(TTL_S * 1000)])

    def take(self) -> int | None:
        return self.token()

    def release(self) -> None:
        assert self.ask("release") == "released", "Curator has ended"


class Lockctl(Program):
    """lockctl ends its command before the lock can be lost."""

    def __init__(self, endpoints: str) -> None:
        self.endpoints = endpoints

    def take(self) -> int | None:
        self.start([LOCKCTL, "--endpoints", self.endpoints, "run", f"--ttl={TTL_S}", NAME,
                    "-c", "read take; echo $LOCK_TOKEN; exec cat"])
        return self.token()

    def release(self) -> None:
        self.finish()


class Etcdctl(Program):
    """etcdctl never stops its command. So its lease outlasts each fault, and it works for a part of that."""
    TTL_S = 60
    WORK_S_MAX = 15

    def __init__(self, endpoints: str) -> None:
        self.etcdctl = ["etcdctl", f"--endpoints={endpoints}"]
        self.granted = 0.0

    def take(self) -> int | None:
        # The command does not get etcdctl's input.
        self.start([*self.etcdctl, "lock", f"--ttl={self.TTL_S}", NAME, "--", "sh", "-c",
                    "exec </proc/$PPID/fd/0; read take; echo $ETCD_LOCK_REV; exec cat"])
        token = self.token()
        self.granted = time.monotonic()
        return token

    def works(self) -> bool:
        return time.monotonic() < self.granted + self.WORK_S_MAX and super().works()

    def release(self) -> None:
        """One that fails leaves its key until the lease ends. No other contender has keys of etcd."""
        while self.finish() > 0:  # not if the test has killed it
            self.start([*self.etcdctl, "del", "--prefix", f"{NAME}/"])
            self.finish()


class Redis(Contender):
    """It renews its lock, and works for as long as the last answer can be trusted."""

    def __init__(self, port: int) -> None:
        self.client = RedisPy(port)
        self.client.ttl_s = TTL_S
        self.trusted_until = 0.0

    def trust(self, call, *arguments: str) -> bool:
        sent = time.monotonic()
        with contextlib.suppress(Undone, *self.client.errors):
            if answer := call(*arguments):
                self.trusted_until = sent + answer.trust_s
                return True
        return False

    def take(self) -> int | None:
        self.trusted_until = 0.0
        with contextlib.suppress(*self.client.errors):
            if self.trust(self.client.acquire, NAME) and (fence := self.client.fence()):
                return fence.token
        return None

    def works(self) -> bool:
        is_trusted = time.monotonic() < self.trusted_until
        if is_trusted and self.trusted_until - time.monotonic() < TTL_S / 2:
            self.trust(self.client.renew)
        return is_trusted

    def release(self) -> None:
        with contextlib.suppress(*self.client.errors):
            if self.trusted_until:
                self.client.release()
