"""What stands in for a machine or a pod when the commands of the files in deploy/ run here: a folder in place
of its root, and free loopback ports in place of its addresses."""

import json
import os
import pathlib
import re
import socket
import ssl
import struct
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request
from collections.abc import Sequence
from typing import Any

from cluster import LOCKD, free_port, spawn, wait_until

DEPLOY = pathlib.Path(__file__).resolve().parents[4] / "deploy"
MANUAL = DEPLOY.parent / "docs/operate"
PEER, CLIENT, REDIS, ZOOKEEPER, HTTP = 7101, 7201, 6379, 2181, 7280
ENVIRONMENT = {**os.environ, "PATH": os.path.dirname(LOCKD) + os.pathsep + os.environ["PATH"]}


def run(*words: object, **options: Any) -> str:
    command = [str(word) for word in words]
    done = subprocess.run(command, capture_output=True, text=True, env=ENVIRONMENT, **options)
    assert done.returncode == 0, f"{words}: {done.stdout}{done.stderr}"
    return str(done.stdout)


def blocks(page: str, heading: str) -> list[str]:
    """The code blocks between a heading of a page for operators and the next heading."""
    section = re.split(r"^#+ ", (MANUAL / page).read_text().partition(f"# {heading}\n")[2], flags=re.M)[0]
    return re.findall(r"^```\n(.*?)^```", section, re.S | re.M)


class Machine:
    def __init__(self, folder: pathlib.Path, name: str) -> None:
        self.name = name
        self.root = folder / name
        self.root.mkdir()
        self.log = self.root / "log"
        self.ports = {port: free_port() for port in (PEER, CLIENT, REDIS, ZOOKEEPER, HTTP)}
        self.process: "subprocess.Popen[bytes] | None" = None

    def address(self, port: int) -> str:
        return f"127.0.0.1:{self.ports[port]}"

    def path(self, path: str) -> pathlib.Path:
        return self.root / path.lstrip("/")

    def mapped(self, words: Sequence[str]) -> list[str]:
        def here(found: re.Match[str]) -> str:
            if found[2]:
                return f"127.0.0.1/{self.ports[int(found[2])]}"
            return self.address(int(found[1])) if found[1] else str(self.path(found[0]))
        places = r"\[::\]:(\d+)|127\.0\.0\.1/(\d+)|/(?:etc|var/lib|var/log)/lockd\b"
        return [re.sub(places, here, word) for word in words]

    def start(self, words: Sequence[str], **options: Any) -> None:
        with self.log.open("a") as log:
            self.process = spawn(self.mapped(words), stdout=log, stderr=log, env=ENVIRONMENT, **options)

    def stop(self) -> int | None:
        """As systemd and container engines do it. Returns the exit code."""
        if self.process is None:
            return None
        process, self.process = self.process, None
        process.terminate()
        return process.wait()


class DeployTest(unittest.TestCase):
    """Three machines. `authority` and `token` are what their clients need."""

    NAMES: tuple[str, ...] = ("n1", "n2", "n3")

    def setUp(self) -> None:
        self.addCleanup(os.umask, os.umask(0o022))  # every user can enter a machine's / and /etc
        scratch = tempfile.TemporaryDirectory(prefix="quorate-deploy-")
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name).resolve()
        self.machines = [Machine(self.folder, name) for name in self.NAMES]
        for machine in self.machines:
            self.addCleanup(machine.stop)
        self.setup = self.folder / "setup"
        self.authority = self.setup / "certs/trust/ca.crt"
        self.token = self.setup / "admin.token"

    def on_loopback(self, commands: str) -> str:
        """Commands of the manual, with the names and addresses of these machines."""
        for number, machine in enumerate(self.machines, start=1):
            commands = commands.replace(f"--node n{number}=", f"--node {machine.name}=")
            for port in machine.ports:
                commands = commands.replace(f"10.0.0.{number}:{port}", machine.address(port))
        assert set(re.findall(r"(\d+(?:\.\d+){3})", commands)) <= {"127.0.0.1"}, commands
        return commands

    def make_cluster(self) -> None:
        """The cluster file, certificates and access file, made and copied as install.md says."""
        self.setup.mkdir()
        (commands,) = blocks("install.md", "Make the cluster")
        run("sh", "-ec", self.on_loopback(commands), cwd=self.setup)
        for machine in self.machines:
            etc = machine.path("/etc/lockd")
            etc.mkdir(parents=True)
            run("cp", "cluster.json", "access.json", etc, cwd=self.setup)
            run("cp", "-r", f"certs/servers/{machine.name}", etc / "tls", cwd=self.setup)

    def http(self, machine: Machine, path: str, form: str | None = None, token: str = "") -> tuple[int, str]:
        """Status 0: nobody listens, or the server has closed the connection, as it does when cut off."""
        assert machine.process is not None and machine.process.poll() is None, machine.log.read_text()
        request = urllib.request.Request(f"https://{machine.address(HTTP)}{path}",
                                         form.encode() if form else None,
                                         {"Authorization": f"Bearer {token}"} if token else {})
        try:
            with urllib.request.urlopen(request, context=self.trust()) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as refusal:
            with refusal:
                return refusal.code, refusal.read().decode()
        except urllib.error.URLError as failure:
            if isinstance(failure.reason, ConnectionError):
                return 0, ""
            raise
        except ConnectionError:
            return 0, ""

    def trust(self) -> ssl.SSLContext:
        return ssl.create_default_context(cafile=self.authority)

    def await_probe(self, machine: Machine, path: str) -> None:
        wait_until(lambda: self.http(machine, path)[0] == 200, f"{path} of {machine.name}")

    def assert_serves(self, name: str) -> None:
        """A lock that is taken over HTTP at one server is busy for Redis clients at the second, and lockctl
        sees it at the third. Without the token nobody gets in. The other doors answer too."""
        for machine in self.machines:
            self.await_probe(machine, "/readyz")
        first, second, third = self.machines
        token = self.token.read_text().strip()
        self.assertEqual(self.http(first, "/api/v1/acquire", f"name={name}")[0], 401)
        status, granted = self.http(first, "/api/v1/acquire", f"name={name}&ttl=1h", token)
        self.assertEqual(status, 200, granted)
        with self.trust().wrap_socket(socket.socket(), server_hostname="127.0.0.1") as redis:
            redis.connect(("127.0.0.1", second.ports[REDIS]))
            redis.sendall(f"AUTH {token}\r\nSET {name} mine NX PX 1000\r\n".encode())
            with redis.makefile() as answers:
                self.assertEqual([answers.readline(), answers.readline()], ["+OK\n", "$-1\n"])
        self.lockctl(third, "check", name, json.loads(granted)["token"])
        self.assertIn("etcdserver", self.http(first, "/version", token=token)[1])
        self.assertEqual(self.http(first, "/v1/status/leader", token=token)[0], 200)
        wait_until(lambda: self.zookeeper_session(third), "a ZooKeeper session")

    def zookeeper_session(self, machine: Machine) -> int:
        """A new session's id, or 0. The request has a version, zxid, timeout, session and password."""
        request = struct.pack(">iqiqi16s", 0, 0, 30000, 0, 16, b"")
        with self.trust().wrap_socket(socket.socket(), server_hostname="127.0.0.1") as client:
            client.connect(("127.0.0.1", machine.ports[ZOOKEEPER]))
            client.sendall(struct.pack(">i", len(request)) + request)
            with client.makefile("rb") as answer:
                return int.from_bytes(answer.read(20)[12:], "big")

    def lockctl(self, machine: Machine, *arguments: object) -> str:
        return run("lockctl", "--endpoints", machine.address(CLIENT), "--tls", self.authority.parent,
                   "--auth-file", self.token, "--patience", "60", *arguments)
