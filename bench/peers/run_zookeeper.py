#!/usr/bin/env python3
"""Three ZooKeeper servers on loopback, every sync real (forceSync is on unless switched off), under
bounded closed-loop load; one JSON line per result.

Needs the packages zookeeper, default-jre-headless and libzookeeper-mt-dev, and the load generator
that `build` makes.
"""

import json
import os
import shutil
import socket
import subprocess
import sys
import time

import peerlib
from cluster import free_port

HEAT_STEP_S = 5
JARS = "/usr/share/java/zookeeper.jar:/usr/share/java/*"
COUNT = 3

LOGGING = """log4j.rootLogger=WARN, out
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.layout=org.apache.log4j.PatternLayout
log4j.appender.out.layout.ConversionPattern=%d %p %m%n
"""


def is_leader(endpoint: str) -> bool:
    host, port = endpoint.split(":")
    try:
        with socket.create_connection((host, int(port)), 1) as connection:
            connection.sendall(b"srvr")
            return b"Mode: leader" in b"".join(iter(lambda: connection.recv(65536), b""))
    except OSError:
        return False


class Ensemble:
    def __init__(self, parent: str) -> None:
        self.folder = peerlib.new_folder(parent, "zookeeper")
        ports = [free_port() for _ in range(3 * COUNT)]
        self.client_ports = ports[:COUNT]
        members = "".join(
            f"server.{i + 1}=127.0.0.1:{ports[COUNT + i]}:{ports[2 * COUNT + i]}\n"
            for i in range(COUNT))
        with open(f"{self.folder}/log4j.properties", "w") as file:
            file.write(LOGGING)
        self.processes = [self.start(i, members) for i in range(COUNT)]

    def start(self, i: int, members: str) -> subprocess.Popen[bytes]:
        data = f"{self.folder}/{i + 1}"
        os.makedirs(data)
        with open(f"{data}/myid", "w") as file:
            file.write(str(i + 1))
        with open(f"{data}/zoo.cfg", "w") as file:
            file.write(f"tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir={data}\n"
                       f"clientPortAddress=127.0.0.1\nclientPort={self.client_ports[i]}\n"
                       "4lw.commands.whitelist=srvr\nadmin.enableServer=false\nmaxClientCnxns=0\n"
                       + members)
        with open(f"{data}/log", "w") as log:
            return subprocess.Popen(
                ["java", "-Xmx1000m", "-cp", f"{self.folder}:{JARS}",
                 "org.apache.zookeeper.server.quorum.QuorumPeerMain", f"{data}/zoo.cfg"],
                stdout=log, stderr=subprocess.STDOUT, cwd=data)

    def endpoints(self) -> list[str]:
        return [f"127.0.0.1:{port}" for port in self.client_ports]

    def wait_until_ready(self) -> None:
        end = time.time() + 60
        while not any(map(is_leader, self.endpoints())):
            if time.time() > end:
                with open(f"{self.folder}/1/log") as log:
                    sys.exit("no leader within 60 s:\n" + log.read()[-2000:])
            time.sleep(0.2)

    def remove(self) -> None:
        peerlib.stop(self.processes)
        shutil.rmtree(self.folder, ignore_errors=True)


def heat(load: list[str], least_s: float) -> None:
    """Repeats a load of HEAT_STEP_S until the rate stops rising. A cold JVM shares the cores with its
    compiler, and is many times slower."""
    rates: list[float] = []
    while len(rates) < max(least_s / HEAT_STEP_S, 3) or min(rates[-2:]) > 1.1 * max(rates[:-2]):
        output = subprocess.run(load, check=True, capture_output=True, text=True).stdout
        rates.append(json.loads(output.splitlines()[-1])["ops_per_s"])
    print("ZooKeeper's rates while it warmed up:", *map(round, rates), file=sys.stderr)


def main() -> None:
    parser = peerlib.parser_for(__doc__)
    parser.add_argument("--what", default="put,lock,contend,get")
    parser.add_argument("--conns", type=int, default=16, help="most connections")
    parser.add_argument("--heat", type=float, default=30,
                        help="least seconds of load before each workload, for Java's compiler")
    arguments = parser.parse_args()
    ensemble = Ensemble(arguments.dir)
    hosts = ",".join(ensemble.endpoints())

    def load(workload: str, clients: int, warm: float, secs: float) -> list[str]:
        return [os.path.join(arguments.bin, "zookeeper_bench"), hosts, workload, str(clients),
                str(arguments.conns), str(warm), str(secs)]

    try:
        ensemble.wait_until_ready()
        for workload in arguments.what.split(","):
            # Puts would leave their nodes behind, and a lock's cycle begins with one.
            clients = 8 if workload == "contend" else 64
            heat(load("lock" if workload == "put" else workload, clients, 0, HEAT_STEP_S), arguments.heat)
        pids = [process.pid for process in ensemble.processes]
        for number in range(arguments.first_round, arguments.first_round + arguments.rounds):
            for workload in arguments.what.split(","):
                for clients in peerlib.client_counts(workload, arguments):
                    peerlib.measure(load(workload, clients, arguments.warm, arguments.secs), pids,
                                    arguments, number)
    finally:
        ensemble.remove()


if __name__ == "__main__":
    main()
