"""Real servers on loopback, for all scripts that test or measure them.

    with Cluster() as cluster:
        port = cluster.forward("redis")      # one address in front of all servers
        cluster.leader().kill()

QUORATE_BIN names the folder of lockd and lockctl. The default is that of `./dev up --release`."""

import contextlib
import ctypes
import itertools
import json
import os
import select
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, Self, TypeVar

if TYPE_CHECKING:
    from network import Machine

T = TypeVar("T")

BIN = os.environ.get("QUORATE_BIN", os.path.realpath(f"{__file__}/../../../build/release/bin"))
LOCKD = os.path.join(BIN, "lockd")
LOCKCTL = os.path.join(BIN, "lockctl")
PATIENCE_S = 90.0


def _claim_ports() -> Iterator[int]:
    """The blocks and their claims are those of free_ports.h, so scripts and programs can run side by side."""
    with contextlib.ExitStack() as claims:
        for block in range(1000):
            first = 15_000 + (os.getpid() + block) % 1000 * 16
            if _binds(claims.enter_context(socket.socket(socket.AF_UNIX)),
                      f"\0quorate-ports-{first}".ljust(108, "\0")):
                yield from range(first, first + 16)
    raise RuntimeError("no free ports on 127.0.0.1")


def _binds(unbound: socket.socket, address: str | tuple[str, int]) -> bool:
    with contextlib.suppress(OSError):
        unbound.bind(address)
        return True
    return False


_ports = _claim_ports()
_ports_lock = threading.Lock()
_prctl = ctypes.CDLL(None).prctl


def free_port() -> int:
    """A port below those that the kernel gives to clients. No other test gets it while this one runs."""
    with _ports_lock, socket.socket() as probe:
        return next(port for port in _ports if _binds(probe, ("127.0.0.1", port)))


def wait_until(condition: Callable[[], T | None], what: str, patience_s: float = PATIENCE_S) -> T:
    """The first true value of `condition`."""
    deadline = time.monotonic() + patience_s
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
    return subprocess.Popen(command, preexec_fn=lambda: _prctl(pr_set_pdeathsig, signal.SIGKILL), **options)


def run(command: Sequence[str], cwd: str | None = None) -> str:
    """The output of a command that must succeed."""
    ended = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise RuntimeError(f"{' '.join(command)} ended with exit code {ended.returncode}:\n"
                           f"{ended.stdout[-4000:]}{ended.stderr[-4000:]}")
    return ended.stdout


class Server:
    """One lockd. `ports` has those for peer, client and the doors, which a restart keeps."""

    def __init__(self, folder: str, name: str, machine: "Machine | None" = None) -> None:
        self.name = name
        self.prefix, self.host = (machine.prefix, machine.address) if machine else ([], "127.0.0.1")
        self.directory = os.path.join(folder, name)
        self.log = os.path.join(folder, name + ".log")
        self.cluster_file = os.path.join(folder, "cluster.json")
        self.ports = {kind: free_port() for kind in ("peer", "client", "redis", "http", "zookeeper")}
        self.lockd = LOCKD
        self.doors = ["redis", "http"]  # those that `start` opens
        self.options: list[str] = []  # further ones of `lockd run`
        self.process: "subprocess.Popen[str] | None" = None

    def address(self, kind: str) -> str:
        return f"{self.host}:{self.ports[kind]}"

    def place(self) -> list[str]:
        """The options that tell `lockd join` who joins."""
        return ["--name", self.name, "--peer", self.address("peer"), "--client", self.address("client")]

    def launch(self, *words: str, stdout: int | None = None) -> "subprocess.Popen[str]":
        """Starts `lockd WORDS` as this server, by default `lockd run`. Does not wait."""
        doors = [word for door in self.doors for word in (f"--{door}", self.address(door))]
        usual = ["run", "--cluster", self.cluster_file, "--dir", self.directory, *doors, *self.options]
        with open(self.log, "a", encoding="utf-8") as log:
            self.process = spawn([*self.prefix, self.lockd, *(words or usual)], stdout=stdout or log,
                                 stderr=log, text=True)
        return self.process

    def start(self, *words: str) -> str:
        """As `launch`, but waits for the line that says that the server is ready, and returns it."""
        output = self.launch(*words, stdout=subprocess.PIPE).stdout
        assert output is not None
        with output:
            line = output.readline()
        if not line.startswith("ready"):
            raise RuntimeError(f"{self.name} did not start:\n{self.read_log()}")
        return line

    def await_end(self, patience_s: float = PATIENCE_S) -> int:
        """The exit code of a server that ends by itself."""
        assert self.process is not None
        code = self.process.wait(patience_s)
        self.process = None
        return code

    def pause(self) -> None:
        """Returns once all its threads have stopped, which on a busy machine takes a while."""
        assert self.process is not None
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def resume(self) -> None:
        assert self.process is not None
        self.process.send_signal(signal.SIGCONT)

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
    `with` starts the servers, waits until the doors can grant, and fails if a server has ended by itself.
    Then it removes the files, unless they are in a `parent` folder of the caller's.

    Servers on `machines` of network.py need the option --insecure. The relays reach only loopback."""

    def __init__(self, size: int = 3, options: Sequence[str] = (), *, lockd: str = LOCKD,
                 doors: Sequence[str] = ("redis", "http"), parent: str | None = None,
                 genesis: Sequence[str] = (), machines: Sequence["Machine"] = ()) -> None:
        self.folder = tempfile.mkdtemp(prefix="quorate-", dir=parent)
        self._is_folder_kept = parent is not None
        self.file = os.path.join(self.folder, "cluster.json")
        self.servers = [Server(self.folder, f"n{number + 1}", machines[number] if machines else None)
                        for number in range(size)]
        self.lockctl_options: list[str] = []  # credentials, for servers that ask for some
        self._listeners: list[socket.socket] = []
        self._links: dict[tuple[Server, Server], threading.Event] = {}  # set while bytes may pass
        nodes = [f"--node={each.name}={each.address('peer')},{each.address('client')}"
                 for each in self.servers]
        run([lockd, "genesis", "--out", self.file, *nodes, *genesis])
        for server in self.servers:
            server.lockd, server.doors, server.options = lockd, list(doors), list(options)
            run([lockd, "init", "--cluster", self.file, "--name", server.name, "--dir", server.directory])

    def __enter__(self) -> Self:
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
        if not self._is_folder_kept:
            shutil.rmtree(self.folder)
        if ended:
            raise RuntimeError(f"a server ended by itself:\n{logs}")

    def running(self) -> list[Server]:
        return [each for each in self.servers if each.process is not None]

    def endpoints(self) -> str:
        return ",".join(each.address("client") for each in self.running())

    def lockctl(self, *arguments: str, at: Server | None = None) -> "subprocess.CompletedProcess[str]":
        endpoints = at.address("client") if at else self.endpoints()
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
        """Until one leads. Doors also need that the log's level is raised, and that each server knows it."""
        leader = self.leader()
        if not leader.doors:
            return
        # Servers refuse a watch before the level is raised.
        wait_until(lambda: self.lockctl("history", "-").returncode == 0, "the level of the log")
        # On a busy machine, a server may miss one inquiry.
        own = wait_until(lambda: [each for each in self.statuses() if each["name"] == leader.name], "status")
        chosen = own[0]["chosen_prefix"]
        wait_until(lambda: all(each["chosen_prefix"] >= chosen for each in self.statuses()), "followers")
        # A restored log has that level from the start, and is raised to the floor only later.
        wait_until(lambda: "the cluster is just starting" not in json.dumps(self.statuses()), "open doors")

    def forward(self, kind: str) -> int:
        """The port of a load balancer, which gives each connection to the next server that takes it."""
        return self._listen([each.ports[kind] for each in self.servers])

    def forward_slowly(self, kind: str, port: int) -> None:
        """Opens a load balancer at `port`, which is as slow as a distant network."""
        self.forward_slowly_to([each.ports[kind] for each in self.servers], port)

    def forward_slowly_to(self, ports: list[int], port: int = 0) -> int:
        return self._listen(ports, lambda: time.sleep(0.06), port)

    def id_of(self, founder: Server) -> str:
        with open(self.file, encoding="utf-8") as file:
            return next(str(node["id"]) for node in json.load(file)["nodes"] if node["name"] == founder.name)

    def relay_peers(self) -> None:
        """Makes the servers reach each other through this process, for `cut_off`. Call it before `with`."""
        for dialer, peer in itertools.permutations(self.servers, 2):
            link = self._links[dialer, peer] = threading.Event()
            link.set()
            port = self._listen([peer.ports["peer"]], link.wait)
            dialer.options += ["--moved", f"{self.id_of(peer)}=127.0.0.1:{port},{peer.address('client')}"]

    @contextlib.contextmanager
    def cut_off(self, server: Server) -> Iterator[None]:
        """The server and its peers do not hear each other, while clients reach all of them. What the servers
        send is held back and arrives afterwards, as with TCP."""
        links = [link for ends, link in self._links.items() if server in ends]
        assert links, "relay_peers was not called"
        for link in links:
            link.clear()
        try:
            yield
        finally:
            for link in links:
                link.set()

    def _listen(self, ports: list[int], hold: Callable[[], object] | None = None, port: int = 0) -> int:
        listener = socket.create_server(("127.0.0.1", port), backlog=256)
        self._listeners.append(listener)
        threading.Thread(target=_balance, args=(listener, ports, hold), daemon=True).start()
        return int(listener.getsockname()[1])


def _balance(listener: socket.socket, ports: list[int], hold: Callable[[], object] | None) -> None:
    with contextlib.suppress(OSError):
        while True:
            client, _ = listener.accept()
            ports = ports[1:] + ports[:1]
            threading.Thread(target=_relay, args=(client, ports, hold), daemon=True).start()


def _relay(client: socket.socket, ports: list[int], hold: Callable[[], object] | None = None) -> None:
    with client, contextlib.suppress(OSError):
        for port in ports:
            with socket.socket() as server:
                if server.connect_ex(("127.0.0.1", port)) == 0:
                    return _copy_both_ways(client, server, hold)


def _copy_both_ways(one: socket.socket, other: socket.socket, hold: Callable[[], object] | None) -> None:
    for side in (one, other):
        side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    while True:
        for source in select.select([one, other], [], [])[0]:
            if hold is not None:
                hold()
            data = source.recv(65536)
            if not data:
                return
            (other if source is one else one).sendall(data)
