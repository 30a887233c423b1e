"""Changes the members of a Cluster, for tests of what its clients and doors make of that."""

import subprocess

from cluster import LOCKD, Cluster, Server, wait_until
from secured import CertifiedCluster


def succeeds(ended: "subprocess.CompletedProcess[str]") -> str:
    assert ended.returncode == 0, ended
    return ended.stdout


def add_learner(cluster: Cluster, name: str, *options: str) -> Server:
    """A server that has a disk and is a member. It is not started."""
    server = Server(cluster.folder, name)
    if isinstance(cluster, CertifiedCluster):
        subprocess.run([LOCKD, "certs", "--cluster", cluster.file, "--out", cluster.certs, "--join", name],
                       check=True, capture_output=True)
        server.options = ["--tls", cluster.path(f"certs/joined/{name}")]
        if "--access" in cluster.servers[0].options:
            server.options += ["--access", cluster.access_file]
        options += ("--client-tls", cluster.path("certs/users/ops"))
    command = [LOCKD, "join", "--no-run", "--dir", server.directory, *server.place(),
               "--endpoints", cluster.leader().address("client"), *server.options, *options]

    def joins() -> bool:
        ended = subprocess.run(command, capture_output=True, text=True, check=False)
        assert ended.returncode == 0 or "the cluster refuses" in ended.stderr, ended
        return ended.returncode == 0

    wait_until(joins, "the end of an earlier change")
    cluster.servers.append(server)
    return server


def see_off(cluster: Cluster, server: Server) -> None:
    """Waits until a server that is being removed has ended."""
    server.await_end()
    cluster.servers.remove(server)


def replace(cluster: Cluster, old: Server, name: str) -> Server:
    """The new server has ports of its own."""
    new = add_learner(cluster, name, "--replace", old.name)
    new.start()
    see_off(cluster, old)
    return new
