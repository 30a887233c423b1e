"""Servers and clients of two versions on loopback, for released_servers_test."""
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import threading
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from cluster import Cluster, Server, wait_until

NAMES = ["n1", "n2", "n3"]
PATIENCE_S = 300


class MixedCluster(Cluster):
    """Three servers that `programs` makes and starts. Each can be started anew with other programs.
    Clients are given only the addresses of the servers in `listed`."""

    def __init__(self, programs: str, folder: str, doors: Sequence[str] = ()) -> None:
        shutil.rmtree(folder, ignore_errors=True)
        os.makedirs(folder)
        super().__init__(lockd=f"{programs}/lockd", doors=doors, parent=folder)
        self.founding_programs = programs
        self.listed = NAMES
        self.named = {each.name: each for each in [*self.servers, Server(self.folder, "n4")]}

    def endpoints(self) -> str:
        return ",".join(self.named[name].address("client") for name in self.listed)

    def wait_for_service(self) -> None:
        """Asks with the founders' own lockctl, since this build's may refuse them."""
        def is_led() -> bool:
            roles = self.roles(self.founding_programs)
            return len(roles) == len(self.running()) and "leader" in roles.values()
        self.wait_until("one leads", is_led)

    def start(self, name: str, programs: str, *words: str) -> None:
        self.stop(name)
        self.named[name].lockd = f"{programs}/lockd"
        self.named[name].launch(*words)

    def join(self, name: str, programs: str, *, replaces: str) -> None:
        server = self.named[name]
        if server not in self.servers:
            self.servers.append(server)
        self.start(name, programs, "join", "--data", server.directory, *server.place(),
                   "--endpoints", self.endpoints(), "--replace", replaces)

    def stop(self, name: str) -> None:
        self.named[name].kill(signal.SIGTERM)

    def kill_all(self) -> None:
        for each in self.running():
            assert each.process
            each.process.kill()
        for each in self.running():
            each.await_end()

    def wait_for_end(self, name: str) -> tuple[int, str]:
        """The exit code of a server that ends by itself, and the last lines of its log."""
        server = self.named[name]
        return server.await_end(PATIENCE_S), "\n".join(server.read_log().splitlines()[-3:])

    def read(self, path: str) -> str:
        with open(os.path.join(self.folder, path), encoding="utf-8") as file:
            return file.read()

    def write(self, path: str, text: str, mode: str = "w") -> None:
        with open(os.path.join(self.folder, path), mode, encoding="utf-8") as file:
            file.write(text)

    def wait_until(self, what: str, condition: Callable[[], object]) -> None:
        def holds() -> object:
            for each in self.running():
                assert each.process and each.process.poll() is None, f"{each.name} ended: {each.read_log()}"
            return condition()
        wait_until(holds, f"this: {what}; see {self.folder}", PATIENCE_S)

    def command(self, programs: str, *words: str) -> list[str]:
        return [f"{programs}/lockctl", "--endpoints", self.endpoints(), *words]

    def ask(self, programs: str, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.command(programs, *words), cwd=self.folder, capture_output=True, text=True,
                              check=False)

    def roles(self, programs: str) -> dict[str, str]:
        """Of the servers whose status this client has understood."""
        statuses = json.loads(self.ask(programs, "-o", "json", "status").stdout or "[]")
        return {each["name"]: each["role"] for each in statuses if each.get("role") in ("leader", "follower")}

    def members(self, programs: str) -> dict[str, Any]:
        """Empty if there is no answer."""
        listed = self.ask(programs, "-o", "json", "member", "ls")
        return dict(json.loads(listed.stdout)) if listed.returncode == 0 else {}

    def wait_for_the_new_level(self, new: str) -> None:
        """The log is raised when all understand what is new, and servers then mark their directories as
        format 7. A client must be at work."""
        def is_raised() -> bool:
            listed = self.members(new)
            understood = {member["levels"] for member in listed.get("members", []) if "levels" in member}
            return understood == {listed.get("levels")}

        def applied() -> list[int]:
            statuses = json.loads(self.ask(new, "-o", "json", "status").stdout or "[]")
            return [each.get("applied", 0) for each in statuses] or [0]

        self.wait_until("the log has the level of this build", is_raised)
        raised = max(applied())
        self.wait_until("all have applied a command of that level", lambda: min(applied()) > raised)
        self.wait_until("directories have format 7",
                        lambda: all("format 7" in self.read(f"{name}/identity") for name in NAMES))

    def replace_dead(self, name: str, new: str) -> None:
        def is_settled() -> bool:
            members = self.members(new)
            roles = [member["role"] for member in members.get("members", [])]
            return roles == ["voter"] * len(NAMES) and members["version"] > 0

        self.join(name, new, replaces=name)
        self.wait_until(f"the new {name} votes", lambda: name in self.roles(new) and is_settled())


def parse_grant(said: str) -> dict[str, str]:
    """The SESSION and the TOKEN that `lockctl acquire` has printed."""
    return dict(re.findall(r"LOCK_(SESSION|TOKEN)=\D?(\d+)", said))


def release_of(lock: str, grant: dict[str, str]) -> list[str]:
    return ["release", "--session", grant["SESSION"], "--token", grant["TOKEN"], lock]


class Worker(threading.Thread):
    """Adds one to a counter in a file again and again, under a lock."""

    def __init__(self, cluster: MixedCluster, programs: str) -> None:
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
        grant = parse_grant(self._lockctl("acquire", "--ttl", "120", "counter"))
        if not grant:
            return
        count = int(self.cluster.read("counter"))
        self.cluster.write("tokens", grant["TOKEN"] + "\n", "a")
        self.cluster.write("counter", str(count + 1))
        self._lockctl(*release_of("counter", grant))

    def _lockctl(self, *words: str) -> str:
        done = self.cluster.ask(self.programs, "--patience", "120", *words)
        if done.returncode != 0:
            self.failures.append(done)
        return done.stdout


@contextlib.contextmanager
def clients_at_work(cluster: MixedCluster, versions: list[str]) -> Iterator[Callable[[str], None]]:
    """Of each version, one client counts, and another holds a lock all the time. None may fail.
    Gives a function that waits until each has counted once more, and prints its argument."""
    cluster.write("counter", "0")
    cluster.write("tokens", "")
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
def _holder(cluster: MixedCluster, programs: str, lock: str) -> Iterator[None]:
    """Holds the lock meanwhile, over a connection that stays."""
    command = cluster.command(programs, "--patience", "120", "run", "--ttl", "120", lock, "--",
                              "sh", "-c", "echo held; cat")
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True) as holder:
        assert holder.stdout and holder.stdout.readline() == "held\n"
        yield
        assert holder.poll() is None, f"{lock} was lost: {holder.communicate()[1]}"
        said = holder.communicate()[1]
    assert holder.returncode == 0, f"{lock}: {said}"
