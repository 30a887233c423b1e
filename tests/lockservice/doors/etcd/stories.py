"""Runs the stories that are written in a client's own language: PROGRAM ENDPOINTS STORY.

A story checks its own answers, and prints "done" at its end. If the test has a part in the story, the
program prints a line that begins with "ready", and goes on when it has read a line."""

import select
import subprocess
from collections.abc import Callable, Sequence

import real_etcd
from cluster import PATIENCE_S, spawn
from leasing import stage


def play(command: Sequence[str], act: Callable[..., object] | None = None) -> None:
    """`act` gets the words that follow "ready"."""
    with spawn(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as program:
        try:
            assert program.stdout is not None
            if act:
                has_spoken = select.select([program.stdout], [], [], PATIENCE_S)[0]
                words = program.stdout.readline().decode().split() if has_spoken else []
                assert words[:1] == ["ready"], f"the story {command[-1]} did not get ready"
                act(*words[1:])
            output = program.communicate(b"\n", PATIENCE_S)[0]
            assert output == b"done\n", f"the story {command[-1]} did not reach its end"
        finally:
            program.kill()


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
