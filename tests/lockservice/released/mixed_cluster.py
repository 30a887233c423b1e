"""Servers and clients of two versions on loopback, for released_servers_test."""
import contextlib
import json
import os
import random
import re
import shutil
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator

NAMES = ["a", "b", "c"]
PATIENCE_S = 300


def run(command: list[str], cwd: str) -> str:
    done = subprocess.run(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
                          cwd=cwd)
    if done.returncode != 0:
        sys.exit(f"{' '.join(command)} ended with exit code {done.returncode}:\n{done.stdout[-4000:]}")
    return done.stdout


def free_ports(count: int) -> list[int]:
    """Below those of outgoing connections and of other tests: a restarted server must find them free."""
    ports: list[int] = []
    for port in random.sample(range(10000, 12000), 2000):
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            ports.append(port)
        if len(ports) == count:
            break
    return ports


class Cluster:
    """Three servers that `programs` makes and starts. Each can be started anew with other programs.
    Servers are named by their directories. Clients are only ever given the first three addresses."""

    def __init__(self, programs: str, folder: str) -> None:
        shutil.rmtree(folder, ignore_errors=True)
        os.makedirs(folder)
        self.folder = folder
        self.programs = programs
        self.servers: dict[str, subprocess.Popen[bytes]] = {}
        addresses = [f"127.0.0.1:{port}" for port in free_ports(8)]
        self.addresses = dict(zip([*NAMES, "d"], zip(addresses[::2], addresses[1::2])))
        self.endpoints = ",".join(self.addresses[name][1] for name in NAMES)
        nodes = [f"--node={name}={','.join(self.addresses[name])}" for name in NAMES]
        run([f"{programs}/lockd", "genesis", "--out", "cluster.json", *nodes], folder)
        for name in NAMES:
            run([f"{programs}/lockd", "init", "--cluster", "cluster.json", "--name", name, "--dir", name],
                folder)

    def __enter__(self) -> "Cluster":
        for name in NAMES:
            self.start(name, self.programs)
        return self

    def __exit__(self, *failure: object) -> None:
        for name in list(self.servers):
            self.stop(name)

    def start(self, name: str, programs: str) -> None:
        self._launch(name, [f"{programs}/lockd", "run", "--cluster", "cluster.json", "--dir", name])

    def join(self, directory: str, programs: str, *, name: str, replaces: str) -> None:
        peer, client = self.addresses[name]
        self._launch(directory, [f"{programs}/lockd", "join", "--data", directory, "--name", name,
                                 "--peer", peer, "--client", client, "--endpoints", self.endpoints,
                                 "--replace", replaces])

    def _launch(self, name: str, command: list[str]) -> None:
        self.stop(name)
        with open(os.path.join(self.folder, f"{name}.log"), "ab") as log:
            self.servers[name] = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log)

    def stop(self, name: str) -> None:
        server = self.servers.pop(name, None)
        if server is not None:
            server.terminate()
            server.wait()

    def wait_for_end(self, name: str) -> tuple[int, str]:
        """The exit code of a server that ends by itself, and the last lines of its log."""
        code = self.servers[name].wait(PATIENCE_S)
        del self.servers[name]
        return code, "\n".join(self.read(f"{name}.log").splitlines()[-3:])

    def read(self, path: str) -> str:
        with open(os.path.join(self.folder, path), encoding="utf-8") as file:
            return file.read()

    def write(self, path: str, text: str, mode: str = "w") -> None:
        with open(os.path.join(self.folder, path), mode, encoding="utf-8") as file:
            file.write(text)

    def wait_until(self, what: str, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + PATIENCE_S
        while not condition():
            for name, server in self.servers.items():
                assert server.poll() is None, f"{name} ended before {what}: {self.read(name + '.log')}"
            assert time.monotonic() < deadline, f"waited in vain until {what}; see {self.folder}"
            time.sleep(0.05)

    def command(self, programs: str, *words: str) -> list[str]:
        return [f"{programs}/lockctl", "--endpoints", self.endpoints, *words]

    def lockctl(self, programs: str, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.command(programs, *words), cwd=self.folder, capture_output=True, text=True,
                              check=False)

    def roles(self, programs: str) -> dict[str, str]:
        """Of the servers whose status this client has understood."""
        statuses = json.loads(self.lockctl(programs, "-o", "json", "status").stdout or "[]")
        return {each["name"]: each["role"] for each in statuses if each.get("role") in ("leader", "follower")}


class Worker(threading.Thread):
    """Adds one to a counter in a file again and again, under a lock."""

    def __init__(self, cluster: Cluster, programs: str) -> None:
        super().__init__()
        self.cluster, self.programs = cluster, programs
        self.rounds = 0
        self.failures: list[subprocess.CompletedProcess[str]] = []
        self.is_over = threading.Event()

    def run(self) -> None:
        while not self.is_over.wait(0.02):
            self._count()
            self.rounds += 1

    def _count(self) -> None:
        said = self._lockctl("acquire", "--ttl", "120", "counter")
        grant = dict(re.findall(r"LOCK_(SESSION|TOKEN)=\D?(\d+)", said))
        if not grant:
            return
        count = int(self.cluster.read("counter"))
        self.cluster.write("tokens", grant["TOKEN"] + "\n", "a")
        self.cluster.write("counter", str(count + 1))
        self._lockctl("release", "--session", grant["SESSION"], "--token", grant["TOKEN"], "counter")

    def _lockctl(self, *words: str) -> str:
        done = self.cluster.lockctl(self.programs, "--patience", "120", *words)
        if done.returncode != 0:
            self.failures.append(done)
        return done.stdout


@contextlib.contextmanager
def clients_at_work(cluster: Cluster, versions: list[str]) -> Iterator[Callable[[str], None]]:
    """Of each version, one client counts, and another holds a lock all the time. None may fail.
    Gives a function that waits until each has counted once more, and prints its argument."""
    cluster.write("counter", "0")
    workers = [Worker(cluster, programs) for programs in versions]

    def expect_work(when: str) -> None:
        goals = [worker.rounds + 2 for worker in workers]  # the first may have begun earlier
        cluster.wait_until(f"clients work when {when}",
                           lambda: all(worker.rounds >= goal for worker, goal in zip(workers, goals)))
        assert not any(worker.failures for worker in workers), [worker.failures for worker in workers]
        print(when, flush=True)

    with contextlib.ExitStack() as stack:
        for number, programs in enumerate(versions):
            stack.enter_context(_holder(cluster, programs, f"held/{number}"))
        for worker in workers:
            worker.start()
            stack.callback(worker.join)
            stack.callback(worker.is_over.set)
        yield expect_work
    assert not any(worker.failures for worker in workers), [worker.failures for worker in workers]
    tokens = [int(line) for line in cluster.read("tokens").split()]
    assert tokens == sorted(set(tokens)), f"tokens do not grow: {tokens}"
    assert int(cluster.read("counter")) == sum(worker.rounds for worker in workers), "an update is lost"


@contextlib.contextmanager
def _holder(cluster: Cluster, programs: str, lock: str) -> Iterator[None]:
    """Holds the lock meanwhile, over a connection that stays."""
    command = cluster.command(programs, "--patience", "120", "run", "--ttl", "120", lock, "--",
                              "sh", "-c", "echo held; cat")
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True) as holder:
        assert holder.stdout and holder.stdout.readline() == "held\n"
        yield
        assert holder.poll() is None, f"{lock} was lost: {holder.communicate()[1]}"
        said = holder.communicate()[1]
    # The first release can fail after its command, if any process ends while it looks through /proc.
    assert holder.returncode == 0 or "No such process" in said, f"{lock}: {said}"
