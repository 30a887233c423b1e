"""A real Consul on loopback, if QUORATE_CONSUL names the program. Debian has none, so the tests state what
they expect, and that is checked against Consul wherever there is one."""

import contextlib
import os
import subprocess
import unittest
from collections.abc import Iterator

from cluster import free_port, is_listening, spawn, wait_until
from leasing.stage import ask

PROGRAM = os.environ.get("QUORATE_CONSUL", "")
needed = unittest.skipUnless(PROGRAM, "QUORATE_CONSUL names no consul program")


@contextlib.contextmanager
def consul() -> Iterator[int]:
    port = free_port()
    command = [PROGRAM, "agent", "-dev", "-node=quorate", "-bind=127.0.0.1", "-client=127.0.0.1",
               f"-http-port={port}", f"-server-port={free_port()}", f"-serf-lan-port={free_port()}",
               "-serf-wan-port=-1", "-dns-port=-1", "-grpc-port=-1",
               '-hcl=disable_update_check=true session_ttl_min="1s"']
    with spawn(command, stdout=subprocess.DEVNULL) as process:
        try:
            wait_until(lambda: is_listening(port) and ask(port, "PUT", "/v1/session/create").status == 200,
                       "Consul")
            yield port
        finally:
            process.kill()


@needed
class AtConsul(unittest.TestCase):
    port: int

    @classmethod
    def setUpClass(cls) -> None:
        cls.port = cls.enterClassContext(consul())
