#!/usr/bin/env python3
"""One Redis server on loopback, every sync real, under bounded closed-loop load; one JSON line per
result. It is one copy, not a cluster: what a lock costs without surviving the loss of a machine.

Needs the packages redis-server and libhiredis-dev, and the load generator that `build` makes.
"""

import os
import shutil
import subprocess

import peerlib
from cluster import free_port


def main() -> None:
    parser = peerlib.parser_for(__doc__)
    parser.add_argument("--what", default="put,lock,contend,get")
    arguments = parser.parse_args()
    folder = peerlib.new_folder(arguments.dir, "redis")
    port = free_port()
    server = subprocess.Popen(
        ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--dir", folder,
         "--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", "0",
         "--save", "", "--daemonize", "no"], stdout=subprocess.DEVNULL)
    try:
        peerlib.wait_for_port(port)
        for number in range(arguments.first_round, arguments.first_round + arguments.rounds):
            for workload in arguments.what.split(","):
                for clients in peerlib.client_counts(workload, arguments):
                    peerlib.measure(
                        [os.path.join(arguments.bin, "redis_bench"), str(port), workload,
                         str(clients), str(arguments.warm), str(arguments.secs)],
                        [server.pid], arguments, number)
    finally:
        peerlib.stop([server])
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
