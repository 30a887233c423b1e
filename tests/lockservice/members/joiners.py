"""Servers that join a cluster, for the tests of `lockd join`, `doctor` and `salvage`."""

import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import unittest
from typing import Any

from cluster import LOCKD, PATIENCE_S, Cluster, Server, wait_until

REMOVED = 68

for variable in [name for name in os.environ if name.startswith("LOCK_")]:
    del os.environ[variable]


def endpoints(*servers: Server) -> str:
    return ",".join(each.address("client") for each in servers)


def contents(directory: str) -> dict[str, str]:
    """Each name below it, with a digest if it is a file."""
    return {str(path.relative_to(directory)):
            hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else ""
            for path in pathlib.Path(directory).rglob("*")}


def node_of(directory: str) -> int:
    return int(re.findall(r"^node (\d+)", pathlib.Path(directory, "identity").read_text(), re.M)[0])


def command_in(text: str, begin: str) -> list[str]:
    """The words behind `lockd` of the first command that a message ends a line with."""
    return shlex.split(re.findall(rf"(?:^  |: )(lockd {begin} .*)$", text, re.M)[0])[1:]


def serve(server: Server, *words: str) -> str:
    """As Server.start, with an empty log."""
    pathlib.Path(server.log).write_text("")
    return server.start(*words)


def await_line(server: Server, text: str) -> None:
    wait_until(lambda: text in server.read_log(), f"'{text}' in the log of {server.name}")


def has_seen(server: Server, other: Server) -> bool:
    """Whether the server has written down that it has seen the disk of the other."""
    def varint(number: int) -> bytes:
        return bytes([number]) if number < 128 else bytes([number % 128 + 128]) + varint(number // 128)

    note = pathlib.Path(server.directory, "witnessed")
    return note.exists() and varint(node_of(other.directory)) in note.read_bytes()


def await_witnesses(*servers: Server) -> None:
    """Until each of them has seen the disks of all the others."""
    wait_until(lambda: all(has_seen(one, other) for one in servers for other in servers if other is not one),
               "the notes of what was witnessed")


class ClusterTest(unittest.TestCase):
    cluster: Cluster

    def begin(self, cluster: Cluster) -> list[Server]:
        self.cluster = self.enterContext(cluster)
        return list(cluster.servers)

    def lockd(self, code: int, *words: str) -> str:
        """All that it says."""
        done = subprocess.run([LOCKD, *words], capture_output=True, text=True, timeout=PATIENCE_S)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def lockctl(self, *words: str, at: Server | None = None) -> str:
        done = self.cluster.lockctl("--patience=60", *words, at=at)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def new_server(self, name: str) -> Server:
        self.cluster.servers.append(Server(self.cluster.folder, name))
        return self.cluster.servers[-1]

    def join_words(self, server: Server, *words: str) -> list[str]:
        others = [each for each in self.cluster.running() if each is not server]
        return ["join", "--dir", server.directory, "--endpoints", endpoints(*others), *words]

    def join(self, server: Server, *words: str) -> None:
        serve(server, *self.join_words(server, *words))
        self.await_vote(server)

    def members(self) -> list[dict[str, Any]]:
        return list(json.loads(self.lockctl("member", "ls", "-o", "json"))["members"])

    def await_vote(self, server: Server) -> None:
        """And until the member that it replaces is gone."""
        await_line(server, "this server votes")
        wait_until(lambda: self.is_settled(server), "the end of the change")

    def is_settled(self, server: Server) -> bool:
        done = self.cluster.lockctl("member", "ls", "-o", "json", at=server)
        if done.returncode == 75:  # between two leaders
            return False
        listing = json.loads(done.stdout)
        return listing["in_force"] and all(each["role"] == "voter" for each in listing["members"])
