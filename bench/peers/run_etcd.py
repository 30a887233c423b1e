#!/usr/bin/env python3
"""Three etcd servers on loopback under bounded closed-loop load; one JSON line per result.

Needs the packages etcd-server, golang-go and golang-etcd-server-dev, and the load generator that
`build` makes.
"""

import argparse
import json
import os
import shutil
import subprocess
import time
import urllib.request

import peerlib
from cluster import free_port

NUMBERS = (1, 2, 3)


def parse_arguments() -> argparse.Namespace:
    parser = peerlib.parser_for(__doc__)
    parser.add_argument("--what", default="put,lock,contend,get", help="and failover")
    parser.add_argument("--conns", type=int, default=16, help="most connections")
    parser.add_argument("--all-nodes", action="store_true",
                        help="clients spread over all servers instead of asking the leader")
    parser.add_argument("--failovers", type=int, default=5)
    parser.add_argument("--failover-timeout-ms", type=int, default=500)
    return parser.parse_args()


class Cluster:
    def __init__(self, directory: str) -> None:
        self.directory = peerlib.new_folder(directory, "etcd")
        ports = [free_port() for _ in range(2 * len(NUMBERS))]
        self.client_addresses = {i: f"127.0.0.1:{ports[i - 1]}" for i in NUMBERS}
        self.peer_urls = {i: f"http://127.0.0.1:{ports[i + 2]}" for i in NUMBERS}
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        for number in NUMBERS:
            self.start(number, "new")

    def start(self, number: int, state: str) -> None:
        client, peer = f"http://{self.client_addresses[number]}", self.peer_urls[number]
        members = ",".join(f"n{i}={url}" for i, url in self.peer_urls.items())
        with open(f"{self.directory}/n{number}.log", "a") as log:
            self.processes[number] = subprocess.Popen(
                ["etcd", f"--name=n{number}", f"--data-dir={self.directory}/n{number}",
                 f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
                 f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
                 f"--initial-cluster={members}", f"--initial-cluster-state={state}",
                 "--log-level=error"], stdout=subprocess.DEVNULL, stderr=log)

    def wait_until_ready(self) -> None:
        for address in self.client_addresses.values():
            peerlib.wait_for_port(int(address.rpartition(":")[2]))
        while not self.leader():
            time.sleep(0.2)
        time.sleep(1)

    def leader(self) -> int | None:
        for number, address in self.client_addresses.items():
            request = urllib.request.Request(
                f"http://{address}/v3/maintenance/status", data=b"{}",
                headers={"Content-Type": "application/json"})
            try:
                with urllib.request.urlopen(request, timeout=2) as answer:
                    status = json.load(answer)
            except OSError:
                continue
            if status.get("leader") and status["leader"] == status["header"]["member_id"]:
                return number
        return None

    def pids(self) -> list[int]:
        return [process.pid for process in self.processes.values()]

    def remove(self) -> None:
        peerlib.stop(self.processes.values())
        shutil.rmtree(self.directory, ignore_errors=True)


def endpoints(cluster: Cluster, arguments: argparse.Namespace) -> str:
    leader = cluster.leader()
    asked = NUMBERS if arguments.all_nodes or leader is None else (leader,)
    return "-endpoints=" + ",".join(cluster.client_addresses[number] for number in asked)


def run_load(cluster: Cluster, arguments: argparse.Namespace, workload: str, clients: int,
             number: int) -> None:
    command = [os.path.join(arguments.bin, "etcd_bench"), f"-workload={workload}", f"-c={clients}",
               f"-conns={arguments.conns}", f"-secs={arguments.secs}", f"-warm={arguments.warm}",
               endpoints(cluster, arguments)]
    peerlib.measure(command, cluster.pids(), arguments, number)


def run_failover(cluster: Cluster, arguments: argparse.Namespace, number: int) -> None:
    path = f"{cluster.directory}/failover.txt"
    everyone = "-endpoints=" + ",".join(cluster.client_addresses.values())
    with open(path, "w") as file:
        load = subprocess.Popen(
            [os.path.join(arguments.bin, "etcd_bench"), "-workload=failover", "-c=16", "-warm=0",
             "-secs=10", f"-failover-timeout-ms={arguments.failover_timeout_ms}", everyone],
            stdout=file, stderr=subprocess.DEVNULL)
        time.sleep(3)
        leader = cluster.leader() or NUMBERS[0]
        killed_at_us = time.time_ns() // 1000
        cluster.processes[leader].kill()
        cluster.processes[leader].wait()
        load.wait(60)
    peerlib.emit({"system": "etcd", "workload": "failover", "c": 16, "round": number,
                  **peerlib.failover_result(path, killed_at_us)}, arguments.out)
    cluster.start(leader, "existing")
    cluster.wait_until_ready()
    time.sleep(3)


def main() -> None:
    arguments = parse_arguments()
    workloads = arguments.what.split(",")
    cluster = Cluster(arguments.dir)
    try:
        cluster.wait_until_ready()
        for number in range(arguments.first_round, arguments.first_round + arguments.rounds):
            for workload in workloads:
                if workload == "failover":
                    continue
                for clients in peerlib.client_counts(workload, arguments):
                    run_load(cluster, arguments, workload, clients, number)
        for number in range(arguments.failovers if "failover" in workloads else 0):
            run_failover(cluster, arguments, number)
    finally:
        cluster.remove()


if __name__ == "__main__":
    main()
