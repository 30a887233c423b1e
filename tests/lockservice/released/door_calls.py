"""One line of text as a call at any door of a server, and its answer as JSON.

    lockctl value get colour              GET /api/v1/locks              zookeeper get /config
    redis GET cache                       PUT /v1/kv/colour blue         zookeeper create /config blue 0
"""
import contextlib
import http.client
import json
import os
import shlex
import socket
import struct
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

TESTS = Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / each) for each in ("rig", "lockservice/doors/redis", "lockservice/doors/zookeeper")]

import cluster as cluster  # noqa: E402
import resp  # noqa: E402
import wire  # noqa: E402

FIXTURES = TESTS / "storage/released"
ZOOKEEPER_TIMEOUT_MS = 600_000


class Doors:
    def __init__(self, server: cluster.Server) -> None:
        self.server = server
        self.zookeeper_session = bytes(8) + wire.text(bytes(16))  # the id and the password

    def ask(self, line: str) -> Any:
        door, rest = line.split(" ", 1)
        if door == "lockctl":
            return self._ask_lockctl(shlex.split(rest))
        if door == "redis":
            return resp.ask_anew(self.server.ports["redis"], *shlex.split(rest))
        if door == "zookeeper":
            return self._ask_zookeeper(*shlex.split(rest))
        return self._ask_http(door, *rest.split(" ", 1))

    def _ask_lockctl(self, words: list[str]) -> Any:
        command = [cluster.LOCKCTL, "--patience", str(cluster.PATIENCE_S), *words]
        ended = subprocess.run(command, cwd=Path(self.server.directory).parent, text=True,
                               env={**os.environ, "LOCK_ENDPOINTS": self.server.address("client")},
                               stdin=subprocess.DEVNULL, capture_output=True, check=False)
        return {"failure": ended.returncode} if ended.returncode else _parse(ended.stdout)

    def _ask_http(self, method: str, path: str, body: str | None = None) -> Any:
        connection = http.client.HTTPConnection(self.server.address("http"), timeout=cluster.PATIENCE_S)
        with contextlib.closing(connection):
            connection.request(method, path, body)
            response = connection.getresponse()
            return _parse(response.read().decode()) if response.status < 300 else {"failure": response.status}

    def _ask_zookeeper(self, verb: str, path: str, data: str = "", mode: str = "0") -> Any:
        """The calls share a session. `resume SESSION` goes on with another. Answers are hexadecimal."""
        if verb == "resume":
            self.zookeeper_session, verb, path = bytes.fromhex(path), "ls", "/"
        requests = {"create": wire.request(*wire.create(path, data.encode(), int(mode))),
                    "set": wire.request(wire.SET_DATA, wire.text(path), wire.text(data), wire.number(-1)),
                    "get": wire.request(wire.GET_DATA, wire.text(path), b"\0"),
                    "ls": wire.request(wire.GET_CHILDREN, wire.text(path), b"\0")}
        address = ("127.0.0.1", self.server.ports["zookeeper"])
        with socket.create_connection(address, cluster.PATIENCE_S) as link, link.makefile("rb") as answers:
            link.sendall(wire.text(struct.pack("!iqi", 0, 0, ZOOKEEPER_TIMEOUT_MS) + self.zookeeper_session))
            self.zookeeper_session = wire.read_frame(answers)[8:36]
            link.sendall(requests[verb])
            answer = wire.read_frame(answers)
        _, _, error = struct.unpack_from("!iqi", answer)
        return {"failure": error} if error else answer[16:].hex()


def _parse(text: str) -> Any:
    try:
        return json.loads(text)
    except ValueError:
        return text


@contextlib.contextmanager
def serving(folder: Path) -> Iterator[Doors]:
    """Runs the server n1 of the cluster in `folder`, on ports that are free."""
    server = cluster.Server(str(folder), "n1")
    server.doors.append("zookeeper")
    server.options = ["--listen-peer", server.address("peer"), "--listen-client", server.address("client")]
    try:
        server.start()
        doors = Doors(server)
        cluster.wait_until(lambda: bool(doors.ask("GET /readyz") != {"failure": 503}), "a ready server")
        yield doors
    finally:
        server.kill()
