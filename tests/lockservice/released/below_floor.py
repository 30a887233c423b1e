"""Clusters of a release whose servers and clients this build refuses, for released_servers_test."""
import concurrent.futures
import contextlib
import itertools
import shutil
import subprocess
import threading
from collections.abc import Iterator

import resp
from cluster import run, wait_until
from mixed_cluster import NAMES, PATIENCE_S, MixedCluster, clients_at_work, parse_grant, release_of
from releases import names_floor

CLIENTS = 4
HELD_MIN = 20
TTL_S = 3600
FLOOR_MACHINE_LEVEL = 9
DURABLE = ["--durable", "--owner", "migration", "durable"]  # it stays held after a failed command


def lockctl(cluster: MixedCluster, programs: str, *words: str) -> str:
    return run(cluster.command(programs, "--patience", "120", *words))


def redis(cluster: MixedCluster, *words: object) -> object:
    return resp.ask_anew(cluster.named["n1"].ports["redis"], *words)


class Load:
    """Each client takes ever new locks, and releases every other one. Only what was acknowledged is noted."""

    def __init__(self, cluster: MixedCluster, old: str, release: str) -> None:
        self.cluster, self.old = cluster, old
        self.has_values = release != "0.1"  # and durable locks, and the Redis door
        self.held: dict[str, dict[str, str]] = {}
        self.freed: list[str] = []
        self.values: dict[str, str] = {}
        self.tokens: list[int] = []
        self.is_over = threading.Event()

    def run_and_kill_all(self) -> None:
        if self.has_values:
            failed = self.cluster.ask(self.old, "--patience", "120", "run", *DURABLE, "-c", "exit 7")
            assert failed.returncode == 7, failed
            self.cluster.wait_until("the old door grants", lambda: self._takes_at_door("old"))
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            clients = [pool.submit(self._work, number) for number in range(CLIENTS)]
            try:
                self.cluster.wait_until("the old clients hold locks", lambda: len(self.held) >= HELD_MIN
                                        or any(each.done() for each in clients))
                self.cluster.kill_all()
            finally:
                self.is_over.set()
        for each in clients:
            with contextlib.suppress(InterruptedError):
                each.result()

    def _takes_at_door(self, name: str) -> bool:
        redis(self.cluster, "SET", f"redis/{name}", name, "NX", "PX", TTL_S * 1000)
        return redis(self.cluster, "GET", f"redis/{name}") == name

    def _work(self, client: int) -> None:
        for number in itertools.count():
            lock = f"load/{client}/{number}"
            grant = parse_grant(self._call("acquire", "--ttl", str(TTL_S), lock))
            self.tokens.append(int(grant["TOKEN"]))
            if number % 2 == 0:
                self.held[lock] = grant
                continue
            if self.has_values:
                self._call("value", "set", f"value/{lock}", grant["TOKEN"])
                self.values[f"value/{lock}"] = grant["TOKEN"]
            self._call(*release_of(lock, grant))
            self.freed.append(lock)

    def _call(self, *words: str) -> str:
        """A client that the servers' end has left without an answer is killed too."""
        command = self.cluster.command(self.old, "--patience", "120", *words)
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as client:
            wait_until(lambda: client.poll() is not None or self.is_over.is_set(), "an answer", PATIENCE_S)
            client.kill()
            said, complaint = client.communicate()
        if client.returncode != 0 and self.is_over.is_set():
            raise InterruptedError
        assert client.returncode == 0, (words, client.returncode, complaint)
        return said

    def expect_all_to_have_survived(self, new: str) -> None:
        """And that this build's lockctl and Redis door serve."""
        cluster = self.cluster
        for lock, grant in self.held.items():
            assert cluster.ask(new, "--patience", "120", "acquire", "-n", lock).returncode == 1, lock
            lockctl(cluster, new, "check", lock, grant["TOKEN"])
            lockctl(cluster, new, *release_of(lock, grant))
        for name, value in self.values.items():
            assert lockctl(cluster, new, "value", "get", name).strip() == value, name
        for lock in [*self.held, *self.freed]:
            token = int(parse_grant(lockctl(cluster, new, "acquire", "-n", lock))["TOKEN"])
            assert token > max(self.tokens), (lock, token, self.tokens)
            self.tokens.append(token)
        assert len(set(self.tokens)) == len(self.tokens), f"a token repeats: {self.tokens}"
        cluster.wait_until("the new door grants", lambda: self._takes_at_door("new"))
        if self.has_values:
            assert redis(cluster, "GET", "redis/old") == "old"
            assert cluster.ask(new, "--patience", "120", "acquire", "-n", "durable").returncode == 1
            lockctl(cluster, new, "release", *DURABLE)
        print(f"{len(self.held)} locks, {len(self.freed)} releases and {len(self.values)} values survived")


@contextlib.contextmanager
def restarted(release: str, old: str, new: str, folder: str, names: list[str]) -> Iterator[MixedCluster]:
    """A cluster that was killed under load, and of which `names` have started whole with this build."""
    with MixedCluster(old, folder, doors=[] if release == "0.1" else ["redis"]) as cluster:
        load = Load(cluster, old, release)
        load.run_and_kill_all()
        for name in names:
            cluster.named[name].doors = ["redis"]
            cluster.start(name, new)
        cluster.wait_until("all say their status", lambda: len(cluster.roles(new)) == len(names))
        cluster.wait_until("the machine level has reached the floor",
                           lambda: machine_level(cluster, new) >= FLOOR_MACHINE_LEVEL)
        load.expect_all_to_have_survived(new)
        yield cluster


def machine_level(cluster: MixedCluster, new: str) -> int:
    return int(cluster.members(new).get("levels", "0.0").split(".")[1])


def upgrade_all_at_once(release: str, old: str, new: str, folder: str) -> None:
    with restarted(release, old, new, folder, NAMES) as cluster, clients_at_work(cluster, [new]) as expect:
        cluster.wait_for_the_new_level(new)
        lockctl(cluster, new, "verify")
        expect("all have started with this build")


def upgrade_with_a_dead_voter(release: str, old: str, new: str, folder: str) -> None:
    """[U1] A quorum raises the log to the floor."""
    with (restarted(release, old, new, folder, ["n1", "n2"]) as cluster,
          clients_at_work(cluster, [new]) as expect):
        expect("n3 is dead")
        shutil.rmtree(cluster.named["n3"].directory)
        cluster.replace_dead("n3", new)
        cluster.wait_for_the_new_level(new)
        cluster.stop("n1")
        expect("n2 and the new n3 are left")


@contextlib.contextmanager
def both_sides_say_why(cluster: MixedCluster, *sides: list[str]) -> Iterator[None]:
    begins = {name: len(cluster.named[name].read_log()) for name in NAMES}
    yield
    for side in sides:
        cluster.wait_until(f"one of {side} logs the refusal", lambda: any(
            names_floor(cluster.named[name].read_log()[begins[name]:]) for name in side))


def expect_a_refused_client(cluster: MixedCluster, programs: str) -> None:
    """A busy machine may not answer within one patience."""
    def says_why() -> bool:
        refused = cluster.ask(programs, "--patience", "5", "acquire", "refused")
        assert refused.returncode != 0, refused
        print(refused.stderr.strip(), flush=True)
        return names_floor(refused.stderr)
    cluster.wait_until("the client says why it has failed", says_why)


def refuse_each_other(old: str, new: str, folder: str) -> None:
    with MixedCluster(old, folder) as cluster:
        lockctl(cluster, old, "value", "set", "colour", "blue")
        expect_a_refused_client(cluster, new)

        cluster.stop("n1")
        cluster.listed = ["n2", "n3"]
        cluster.wait_for_service()
        with clients_at_work(cluster, [old]) as expect_work:
            with both_sides_say_why(cluster, ["n1"], ["n2", "n3"]):
                cluster.start("n1", new)
            expect_work("n1 runs this build beside an old majority")
            cluster.listed = NAMES
            status = cluster.ask(new, "status")
            assert "too old" in status.stderr and "salvage" not in status.stderr, status
            cluster.listed = ["n2", "n3"]
            cluster.start("n1", old)
            cluster.stop("n3")
            expect_work("n1 went back, and is needed for a majority")

        cluster.kill_all()
        cluster.listed = ["n1", "n2"]
        with both_sides_say_why(cluster, ["n1", "n2"], ["n3"]):
            for name, programs in zip(NAMES, [new, new, old]):
                cluster.start(name, programs)
        expect_a_refused_client(cluster, old)
        with clients_at_work(cluster, [new]) as expect_work:
            expect_work("an old n3 is refused")
            cluster.start("n3", new)
            cluster.wait_for_the_new_level(new)
        assert lockctl(cluster, new, "value", "get", "colour").strip() == "blue"
