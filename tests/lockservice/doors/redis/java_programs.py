"""What redisson_test and java_clients_test share. Their programs are in java/."""

import os
import subprocess

import failover
import java
from cluster import PATIENCE_S, Cluster

SOURCE = os.path.join(os.path.dirname(os.path.realpath(__file__)), "java")

Answers = dict[str, str]  # by "SCENE: QUESTION"


class Programs:
    """The classes, compiled with the jars of one folder of java/."""

    def __init__(self, folder: str, *classes: str) -> None:
        sources = [f"{SOURCE}/{name}.java" for name in ("Scene", "Workers", *classes)]
        self._java = java.compiled(folder, *sources)[:-1]

    def command(self, *words: str, **properties: object) -> list[str]:
        properties.setdefault("org.slf4j.simpleLogger.defaultLogLevel", os.environ.get("JAVA_LOG", "off"))
        return [*self._java, *(f"-D{name}={value}" for name, value in properties.items()), *words]


def answers(command: list[str]) -> Answers:
    *lines, last = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True,
                                  timeout=PATIENCE_S).stdout.splitlines()
    found = dict(line.split(" = ", 1) for line in lines)
    assert last == "done" and len(found) == len(lines) > 0, lines
    failures = [line for line in lines if ": FAILED" in line]
    assert not failures, "\n".join(failures)
    return found


def differences(at_redis: Answers, at_door: Answers) -> dict[str, tuple[str | None, str | None]]:
    return {question: (at_redis.get(question), at_door.get(question)) for question in at_redis | at_door
            if at_redis.get(question) != at_door.get(question)}


def addresses(cluster: Cluster) -> str:
    """The leader is the last."""
    leader = cluster.leader()
    servers = sorted(cluster.servers, key=lambda each: each is leader)
    return ",".join(each.address("redis") for each in servers)


def unknown_scripts(cluster: Cluster) -> list[str]:
    return [line for server in cluster.servers for line in server.read_log().splitlines()
            if "unknown script" in line]


class Failover:
    """For a test case that has `workers`."""
    workers: failover.Programs

    def assert_clean(self, fault: str) -> None:
        verdicts = failover.at_the_door(self.workers, fault)
        report(f"door, {fault}", verdicts)
        self.assertEqual({name: each for name, each in verdicts.items() if not each.is_clean()}, {})

    def test_a_killed_leader_costs_no_lock(self):
        self.assert_clean(failover.KILL)

    def test_a_leader_that_is_cut_off_costs_no_lock(self):
        self.assert_clean(failover.CUT_OFF)

    def test_the_same_workers_run_at_redis_and_print_what_it_loses(self):
        # The losses are not asserted, since they depend on when the clients hear of the new master.
        verdicts = failover.at_redis(self.workers, failover.CUT_OFF)
        report(f"Redis, {failover.CUT_OFF}", verdicts)
        self.assertTrue(all(each.grants for each in verdicts.values()))


def report(run: str, verdicts: dict[str, failover.Verdict]) -> None:
    for name, verdict in verdicts.items():
        print(f"\n{run}: {name}: {verdict}", end=" ", flush=True)
