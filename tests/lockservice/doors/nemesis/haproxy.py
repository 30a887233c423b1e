"""A real HAProxy in front of the servers, set up as docs/operate/install.md advises."""

import contextlib
import os
import shutil
from collections.abc import Iterator

from cluster import Cluster, free_port, is_listening, spawn, wait_until

# Without retries, since the balancer must not repeat requests. The idle timeout is longer than any wait.
DEFAULTS = """\
global
  nbthread 1
  maxconn 200
defaults
  mode tcp
  balance roundrobin
  retries 0
  timeout connect 5s
  timeout client 60s
  timeout server 60s
  option httpchk GET /readyz
  default-server inter 500ms fall 2 rise 1
"""


@contextlib.contextmanager
def haproxy(cluster: Cluster, doors: dict[str, str]) -> Iterator[dict[str, int]]:
    """`doors` says which kind of port serves each door. Yields the balancer's port for each."""
    ports = {door: free_port() for door in doors}
    configuration = os.path.join(cluster.folder, "haproxy.cfg")
    with open(configuration, "w", encoding="utf-8") as file:
        file.write(DEFAULTS)
        for door, kind in doors.items():
            file.write(f"listen {door}\n  bind 127.0.0.1:{ports[door]}\n")
            file.writelines(f"  server {each.name} {each.address(kind)} check port {each.ports['http']}\n"
                            for each in cluster.servers)
    program = shutil.which("haproxy") or "/usr/sbin/haproxy"  # which only root has on its PATH
    with open(os.path.join(cluster.folder, "haproxy.log"), "w", encoding="utf-8") as log:
        process = spawn([program, "-db", "-f", configuration], stdout=log, stderr=log)
    try:
        wait_until(lambda: process.poll() is not None or all(map(is_listening, ports.values())), "HAProxy")
        if process.poll() is not None:
            raise RuntimeError(f"HAProxy did not start; see {log.name}")
        yield ports
    finally:
        process.kill()
        process.wait()
