"""Clusters with certificates, rules and audit logs, and callers with credentials."""

import dataclasses
import http.client
import json
import os
import shutil
import socket
import ssl
import struct
import subprocess
from typing import Any

from cluster import LOCKCTL, LOCKD, PATIENCE_S, Cluster, Server, run
from zookeeper import wire


def lockd(*arguments: str) -> str:
    return run([LOCKD, *arguments])


def draw_token() -> tuple[str, str]:
    """A token and its digest."""
    _, token, _, digest = lockd("token").split()
    return token, digest


def replace_file(path: str, text: str) -> None:
    with open(path + ".new", "w", encoding="utf-8") as file:
        file.write(text)
    os.replace(path + ".new", path)


@dataclasses.dataclass
class Caller:
    """`tls` is a folder with ca.crt, and perhaps a certificate. Without one, connections are plain."""

    tls: str = ""
    token: str = ""
    host: str = "127.0.0.1"
    source: str = ""  # the address that it calls from
    _context: ssl.SSLContext | None = None

    def connect(self, port: int) -> socket.socket:
        plain = socket.create_connection((self.host, port), PATIENCE_S,
                                         (self.source, 0) if self.source else None)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if not self.tls:
            return plain
        if self._context is None:
            self._context = ssl.create_default_context(cafile=os.path.join(self.tls, "ca.crt"))
            if os.path.exists(os.path.join(self.tls, "tls.crt")):
                self._context.load_cert_chain(self.tls + "/tls.crt", self.tls + "/tls.key")
        return self._context.wrap_socket(plain, server_hostname="localhost")

    def environment(self, *servers: Server) -> dict[str, str]:
        endpoints = ",".join(f"{self.host}:{each.ports['client']}" for each in servers)
        return {"PATH": os.environ["PATH"], "LOCK_ENDPOINTS": endpoints,
                "LOCK_TLS": self.tls, "LOCK_AUTH": self.token}

    def lockctl(self, server: Server, *arguments: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run([LOCKCTL, *arguments], env=self.environment(server), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False, timeout=PATIENCE_S)

    def http(self, server: Server, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        """The status, and the body if it is JSON. A stream of events is not read."""
        connection = http.client.HTTPConnection("localhost")
        connection.sock = self.connect(server.ports["http"])
        headers = {"Content-Type": "application/json"}
        if self.token and path.startswith("/v1/"):
            headers["X-Consul-Token"] = self.token
        elif self.token:
            headers["Authorization"] = "Bearer " + self.token
        try:
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            is_json = "json" in response.getheader("Content-Type", "")
            return response.status, json.loads(response.read() or "null") if is_json else None
        finally:
            connection.close()


class Redis:
    """One connection to the Redis door, for commands whose reply is one line or one string."""

    def __init__(self, caller: Caller, server: Server) -> None:
        with caller.connect(server.ports["redis"]) as connection:
            self._file = connection.makefile("rwb")
        self.login = self.ask("AUTH", caller.token) if caller.token else "+OK"

    def __enter__(self) -> "Redis":
        return self

    def __exit__(self, *failure: object) -> None:
        self._file.close()

    def ask(self, *words: str) -> str:
        strings = "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
        self._file.write(f"*{len(words)}\r\n{strings}".encode())
        self._file.flush()
        line = self._file.readline().decode().strip()
        return self._file.readline().decode().strip() if line[:1] == "$" and line != "$-1" else line


class ZooKeeper:
    """One session at the ZooKeeper door. A door that closes the connection raises a ConnectionError."""

    def __init__(self, caller: Caller, server: Server, user: str = "") -> None:
        with caller.connect(server.ports["zookeeper"]) as connection:
            self._file = connection.makefile("rwb")
        try:
            self._exchange(wire.hello(timeout_ms=600_000))
            login = wire.number(0), wire.text("digest"), wire.text(f"{user}:{caller.token}")
            self.login = self.ask(wire.AUTH, *login) if caller.token else wire.OK
        except OSError:
            self._file.close()
            raise

    def __enter__(self) -> "ZooKeeper":
        return self

    def __exit__(self, *failure: object) -> None:
        self._file.close()

    def ask(self, opcode: int, *fields: bytes) -> int:
        """The code of the reply."""
        code: int = struct.unpack_from("!iqi", self._exchange(wire.request(opcode, *fields)))[2]
        return code

    def _exchange(self, frame: bytes) -> bytes:
        self._file.write(frame)
        self._file.flush()
        return wire.read_frame(self._file)


class CertifiedCluster(Cluster):
    """A cluster with certificates for its servers and the user `ops`. `protect` puts them to use."""

    def __init__(self, size: int = 3) -> None:
        super().__init__(size, doors=("redis", "http", "zookeeper"))
        self.certs = self.path("certs")
        self.access_file = self.path("access.json")
        lockd("certs", "--cluster", self.file, "--out", self.certs, "--user", "ops")
        self.trust = self.path("trust")  # only ca.crt
        os.mkdir(self.trust)
        shutil.copy(self.path("certs/ca/ca.crt"), self.trust)

    def path(self, name: str) -> str:
        return os.path.join(self.folder, name)

    def tls_of(self, server: Server) -> str:
        return os.path.join(self.certs, "servers", server.name)

    def protect(self, *options: str) -> None:
        for server in self.servers:
            audit = self.path(server.name + ".audit")
            server.options = ["--tls", self.tls_of(server), "--audit", audit, *options]
        self.lockctl_options = ["--tls", self.path("certs/users/ops")]

    def other_certificates(self, name: str, *, same_authority: bool) -> str:
        """The folder that `lockd certs` makes for a cluster with the same nodes and another id."""
        with open(self.file, encoding="utf-8") as file:
            other = json.load(file)
        other["cluster"] ^= 1
        replace_file(self.path(name + ".json"), json.dumps(other))
        if same_authority:
            shutil.copytree(self.path("certs/ca"), self.path(name + "/ca"))
        lockd("certs", "--cluster", self.path(name + ".json"), "--out", self.path(name), "--user", "ops")
        if not same_authority:  # its user trusts this cluster, and is not trusted by it
            with open(self.path(name + "/users/ops/ca.crt"), "a", encoding="ascii") as theirs:
                with open(self.path("trust/ca.crt"), encoding="ascii") as ours:
                    theirs.write(ours.read())
        return self.path(name)

    def audit(self, *servers: Server, **wanted: Any) -> list[dict[str, Any]]:
        """The lines with these fields, of all servers unless some are named."""
        lines: list[dict[str, Any]] = []
        for server in servers or self.servers:
            with open(self.path(server.name + ".audit"), encoding="ascii") as file:
                lines += [json.loads(line) for line in file if line.endswith("\n")]
        return [line for line in lines if wanted.items() <= line.items()]
