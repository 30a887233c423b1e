"""Runs real clients, unchanged, at the door and at redis-server. A program in clients/ does two things:

    PROGRAM tour PORT PREFIX   uses the library on keys that begin with PREFIX, and prints what it answers
    PROGRAM work PORT KEY      three workers with a connection each contend for KEY, with a TTL of 2 s

A worker prints a line for each hold: its number, and when it asked, entered and left, in seconds of the
monotonic clock."""

import concurrent.futures
import contextlib
import os
import subprocess
import time
import unittest
from collections.abc import Mapping, Sequence
from typing import NamedTuple

import real_redis
from cluster import PATIENCE_S, Cluster, spawn, wait_until
from resp import Client

FOLDER = os.path.join(os.path.dirname(os.path.realpath(__file__)), "clients")
BUILD = os.path.realpath(f"{FOLDER}/../../../../../build")
WORKERS = 3
TRUSTED_S = 2 * 0.99

Program = Sequence[str]


class Hold(NamedTuple):
    entered: float
    trusted_until: float
    asked: float
    worker: int


def tour(name: str, program: Program, port: int) -> list[str]:
    ended = subprocess.run([*program, "tour", str(port), name + ":"], cwd=FOLDER, capture_output=True,
                           text=True, timeout=PATIENCE_S, check=False)
    assert ended.returncode == 0, f"{name}:\n{ended.stdout}{ended.stderr}"
    return ended.stdout.splitlines()


class Workers:
    """Those of one client."""

    def __init__(self, name: str, program: Program, port: int, folder: str,
                 stack: contextlib.ExitStack) -> None:
        self.name = name
        self.file = os.path.join(folder, name + ".holds")
        self.processes = []
        # PHP has no threads, so each of its workers is a process.
        copies = [[str(number)] for number in range(WORKERS)] if program[0] == "php" else [[]]
        with open(self.file, "a", encoding="utf-8") as output:
            for numbers in copies:
                command = [*program, "work", str(port), name, *numbers]
                process = stack.enter_context(spawn(command, cwd=FOLDER, stdout=output))
                stack.callback(process.kill)
                self.processes.append(process)

    def holds(self) -> list[Hold]:
        assert all(each.poll() is None for each in self.processes), f"{self.name} has ended"
        with open(self.file, encoding="utf-8") as output:
            rows = [[float(word) for word in line.split()] for line in output if line.endswith("\n")]
        return sorted(Hold(entered, min(left, asked + TRUSTED_S), asked, int(worker))
                      for worker, asked, entered, left in rows if entered < asked + TRUSTED_S)

    def wait_for_holds(self, since: float) -> None:
        wait_until(lambda: len({hold.worker for hold in self.holds() if hold.asked > since}) == WORKERS,
                   f"a hold of each worker of {self.name}")


def compare_tours(case: unittest.TestCase, programs: Mapping[str, Program]) -> None:
    """Each client gets the same answers at the door as at Redis."""
    with Cluster() as cluster, real_redis.redis() as redis, concurrent.futures.ThreadPoolExecutor(4) as pool:
        ports = (redis, cluster.forward("redis"))
        tours = {name: [pool.submit(tour, name, programs[name], port) for port in ports] for name in programs}
        for name, (at_redis, at_door) in tours.items():
            with case.subTest(name):
                case.assertGreater(len(at_redis.result()), 5)
                case.assertEqual(at_door.result(), at_redis.result())
        case.assertNotIn("unknown script", "".join(each.read_log() for each in cluster.servers))


def kill_leader_under_workers(case: unittest.TestCase, cluster: Cluster,
                              programs: Mapping[str, Program]) -> None:
    """Each worker holds its lock before and after, no two hold it together, and an older lock stays."""
    with contextlib.ExitStack() as stack:
        port = cluster.forward("redis")
        with Client(cluster.leader().ports["redis"]) as client:
            case.assertEqual(client.ask("SET", "throughout", "a", "NX", "EX", 900), "+OK")
            token = client.ask("FENCE", "throughout", "a")
        clients = [Workers(name, programs[name], port, cluster.folder, stack) for name in programs]
        for workers in clients:
            workers.wait_for_holds(since=0)

        cluster.leader().kill()
        killed = time.monotonic()

        for workers in clients:
            workers.wait_for_holds(since=killed)
        for workers in clients:
            holds = workers.holds()
            for earlier, later in zip(holds, holds[1:]):
                case.assertLessEqual(earlier.trusted_until, later.entered, (workers.name, earlier, later))
        with Client(port) as client:
            wait_until(lambda: client.ask("FENCE", "throughout", "a") == token, "the lock from before")
