"""Real servers with their doors open, on loopback, for the test scripts of this folder and those below it.

    with Cluster() as cluster:
        port = cluster.forward("redis")      # one address in front of all servers
        cluster.leader().kill()

QUORATE_BIN names the folder of lockd and lockctl."""

import contextlib
import ctypes
import json
import os
import random
import select
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any, TypeVar

T = TypeVar("T")

LOCKD = os.path.join(os.environ["QUORATE_BIN"], "lockd")
LOCKCTL = os.path.join(os.environ["QUORATE_BIN"], "lockctl")
PATIENCE_S = 90.0

_reservations: list[socket.socket] = []
_libc = ctypes.CDLL(None)


def free_port() -> int:
    """A port below those that the kernel gives to clients. No other script gets it while this one runs."""
    while True:
        port = random.randrange(12000, 20000)
        reservation = socket.socket(socket.AF_UNIX)
        try:
            reservation.bind(f"\0quorate-test-port-{port}")
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", port))
        except OSError:
            reservation.close()
            continue
        _reservations.append(reservation)
        return port


def wait_until(condition: Callable[[], T | None], what: str) -> T:
    """The first true value of `condition`."""
    deadline = time.monotonic() + PATIENCE_S
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited in vain for {what}")
        time.sleep(0.02)
    return value


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def spawn(command: Sequence[str], **options: Any) -> "subprocess.Popen[Any]":
    """Starts a process that is killed when the calling thread ends."""
    pr_set_pdeathsig = 1
    return subprocess.Popen(command, preexec_fn=lambda: _libc.prctl(pr_set_pdeathsig, signal.SIGKILL),
                            **options)


class Server:
    """One lockd. `ports` has those for peer, client, redis and http, which a restart keeps."""

    def __init__(self, folder: str, name: str) -> None:
        self.name = name
        self.directory = os.path.join(folder, name)
        self.log = os.path.join(folder, name + ".log")
        self.cluster_file = os.path.join(folder, "cluster.json")
        self.ports = {kind: free_port() for kind in ("peer", "client", "redis", "http")}
        self.options: list[str] = []  # further ones of `lockd run`
        self.process: "subprocess.Popen[str] | None" = None

    def address(self, kind: str) -> str:
        return f"127.0.0.1:{self.ports[kind]}"

    def start(self) -> None:
        command = [LOCKD, "run", "--cluster", self.cluster_file, "--dir", self.directory,
                   "--redis", self.address("redis"), "--http", self.address("http"), *self.options]
        with open(self.log, "a", encoding="utf-8") as log:
            self.process = spawn(command, stdout=subprocess.PIPE, stderr=log, text=True)
        assert self.process.stdout is not None
        with self.process.stdout as output:
            if not output.readline().startswith("ready"):
                raise RuntimeError(f"{self.name} did not start:\n{self.read_log()}")

    def kill(self, number: int = signal.SIGKILL) -> None:
        if self.process is not None:
            self.process.send_signal(number)
            self.process.wait()
            self.process = None

    def read_log(self) -> str:
        with open(self.log, encoding="utf-8", errors="replace") as log:
            return log.read()


class Cluster:
    """The constructor makes the cluster file and the directories. Then set Server.options if need be.
    `with` starts the servers, waits until the doors can grant, and fails if a server has ended by itself."""

    def __init__(self, size: int = 3, options: Sequence[str] = ()) -> None:
        self.folder = tempfile.mkdtemp(prefix="quorate-doors-")
        self.file = os.path.join(self.folder, "cluster.json")
        self.servers = [Server(self.folder, f"n{number + 1}") for number in range(size)]
        self.lockctl_options: list[str] = []  # credentials, for servers that ask for some
        self._listeners: list[socket.socket] = []
        nodes = [f"--node={each.name}={each.address('peer')},{each.address('client')}"
                 for each in self.servers]
        subprocess.run([LOCKD, "genesis", "--out", self.file, *nodes], check=True, capture_output=True)
        for server in self.servers:
            server.options = list(options)
            subprocess.run([LOCKD, "init", "--cluster", self.file, "--name", server.name,
                            "--dir", server.directory], check=True, capture_output=True)

    def __enter__(self) -> "Cluster":
        for server in self.servers:
            server.start()
        self.wait_for_service()
        return self

    def __exit__(self, *failure: object) -> None:
        ended = [each for each in self.servers if each.process and each.process.poll() is not None]
        logs = "".join(each.read_log()[-4000:] for each in ended)
        for listener in self._listeners:
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()
        for server in self.servers:
            server.kill()
        shutil.rmtree(self.folder)
        if ended:
            raise RuntimeError(f"a server ended by itself:\n{logs}")

    def running(self) -> list[Server]:
        return [each for each in self.servers if each.process is not None]

    def lockctl(self, *arguments: str, at: Server | None = None) -> "subprocess.CompletedProcess[str]":
        endpoints = ",".join(each.address("client") for each in ([at] if at else self.running()))
        return subprocess.run([LOCKCTL, "--endpoints", endpoints, *self.lockctl_options, *arguments],
                              capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL)

    def statuses(self) -> list[dict[str, Any]]:
        """What `lockctl status` says of the servers that answer."""
        servers = json.loads(self.lockctl("status", "-o", "json").stdout or "[]")
        return [each for each in servers if "role" in each]

    def leader(self) -> Server:
        """Waits until all running servers name the same running one."""
        def agreed() -> Server | None:
            statuses = self.statuses()
            leaders = [each["name"] for each in statuses if each["role"] == "leader"]
            if len(statuses) < len(self.running()) or len({each["leader_address"] for each in statuses}) != 1:
                return None
            return next((each for each in self.running() if [each.name] == leaders), None)
        return wait_until(agreed, "a leader")

    def wait_for_service(self) -> None:
        """Until the level of the log is raised, and every running server has learned that."""
        leader = self.leader()
        # Servers refuse a watch before the level is raised.
        wait_until(lambda: self.lockctl("history", "-").returncode == 0, "the level of the log")
        chosen = next(each["chosen_prefix"] for each in self.statuses() if each["name"] == leader.name)
        wait_until(lambda: all(each["chosen_prefix"] >= chosen for each in self.statuses()), "followers")

    def forward(self, kind: str) -> int:
        """The port of a load balancer, which gives each connection to the next server that takes it."""
        listener = socket.create_server(("127.0.0.1", 0), backlog=256)
        self._listeners.append(listener)
        threading.Thread(target=_balance, args=(listener, [each.ports[kind] for each in self.servers]),
                         daemon=True).start()
        return int(listener.getsockname()[1])


def _balance(listener: socket.socket, ports: list[int]) -> None:
    with contextlib.suppress(OSError):
        while True:
            client, _ = listener.accept()
            ports = ports[1:] + ports[:1]
            threading.Thread(target=_relay, args=(client, ports), daemon=True).start()


def _relay(client: socket.socket, ports: list[int]) -> None:
    with client, contextlib.suppress(OSError):
        for port in ports:
            with socket.socket() as server:
                if server.connect_ex(("127.0.0.1", port)) == 0:
                    return _copy_both_ways(client, server)


def _copy_both_ways(one: socket.socket, other: socket.socket) -> None:
    for side in (one, other):
        side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    while True:
        for source in select.select([one, other], [], [])[0]:
            data = source.recv(65536)
            if not data:
                return
            (other if source is one else one).sendall(data)
