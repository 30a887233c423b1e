"""Debian's ZooKeeper, alone on loopback."""

import contextlib
import os
import socket
import subprocess
import tempfile
import unittest
from collections.abc import Iterator

from cluster import free_port, spawn, wait_until

JARS = "/usr/share/java/zookeeper.jar"


def four_letters(port: int, word: str) -> str:
    """Empty if nobody answers."""
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), 5) as connection:
        connection.sendall(word.encode())
        return b"".join(iter(lambda: connection.recv(65536), b"")).decode()
    return ""


@contextlib.contextmanager
def zookeeper() -> Iterator[int]:
    port = free_port()
    with tempfile.TemporaryDirectory(prefix="quorate-zookeeper-") as folder:
        config = os.path.join(folder, "zoo.cfg")
        with open(config, "w", encoding="utf-8") as file:
            file.write(f"tickTime=500\nmaxSessionTimeout=3600000\ndataDir={folder}\nmaxClientCnxns=0\n"
                       f"clientPortAddress=127.0.0.1\nclientPort={port}\n"
                       "4lw.commands.whitelist=*\nadmin.enableServer=false\n")
        command = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", JARS,
                   "org.apache.zookeeper.server.ZooKeeperServerMain", config]
        with spawn(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            try:
                wait_until(lambda: "Mode:" in four_letters(port, "srvr"), "ZooKeeper")
                yield port
            finally:
                process.kill()


class AtZooKeeper(unittest.TestCase):
    port: int

    @classmethod
    def setUpClass(cls) -> None:
        cls.port = cls.enterClassContext(zookeeper())
