"""Plays the stories of etcd's clients at etcd and at the door."""

from collections.abc import Callable, Sequence

import real_etcd
from leasing import stage
from playing import play


class AtEtcd(real_etcd.AtEtcd):
    program: Sequence[str]

    def play(self, story: str) -> None:
        play([*self.program, f"127.0.0.1:{self.port}", story])


class AtTheDoor(stage.AtTheDoor):
    """The client knows all servers, and the leader is the first in its list."""
    program: Sequence[str]

    def play(self, story: str, act: Callable[..., object] | None = None) -> None:
        leader = self.cluster.leader()
        servers = sorted(self.cluster.running(), key=lambda server: server is not leader)
        play([*self.program, ",".join(server.address("http") for server in servers), story], act)

    def check_token(self, name: str, token: str) -> None:
        self.assertEqual(self.cluster.lockctl("check", name, token).stdout.split()[:1], ["VALID"])

    def fail_over(self) -> None:
        self.cluster.leader().kill()
        self.cluster.leader()
