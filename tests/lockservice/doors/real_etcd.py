"""Debian's etcd, alone on loopback."""

import contextlib
import subprocess
import tempfile
import unittest
from collections.abc import Iterator

from cluster import free_port, is_listening, spawn, wait_until
from leasing.stage import ask


@contextlib.contextmanager
def etcd() -> Iterator[int]:
    port = free_port()
    client, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{free_port()}"
    with tempfile.TemporaryDirectory(prefix="quorate-etcd-") as folder:
        command = ["etcd", "--data-dir", folder, "--heartbeat-interval", "20", "--election-timeout", "100",
                   "--listen-client-urls", client, "--advertise-client-urls", client,
                   "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                   "--initial-cluster", f"default={peer}"]
        with spawn(command, stderr=subprocess.DEVNULL) as process:
            try:
                wait_until(lambda: is_listening(port) and ask(port, "GET", "/health").status == 200, "etcd")
                yield port
            finally:
                process.kill()


class AtEtcd(unittest.TestCase):
    port: int

    @classmethod
    def setUpClass(cls) -> None:
        cls.port = cls.enterClassContext(etcd())
