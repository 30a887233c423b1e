"""Machines with addresses of their own, whose packets can be lost: network namespaces around a bridge.

The bridge is in a namespace of the script, so nothing outside changes, and all ends with the script."""

import contextlib
import os
import shutil
import subprocess
import sys
from collections.abc import Iterable, Iterator

from cluster import run, spawn

SKIPPED = 77
SCRIPT_ADDRESS = "192.0.2.254"


def enter_own_network() -> None:
    """Starts the script again in a new namespace, or exits with SKIPPED."""
    if os.environ.get("QUORATE_BRIDGE_OF") == str(os.getpid()):
        return
    # In a user namespace, root could not enter a folder that belongs to another user.
    rights = [] if os.getuid() == 0 else ["--user", "--map-root-user"]
    unshare = ["unshare", *rights, "--net", "sh", "-ec",
               "ip link set lo up; ip link add name hub up address 02:00:00:00:00:01 type bridge; "
               f'ip address add {SCRIPT_ADDRESS}/24 dev hub; exec "$@"', "sh"]
    if not shutil.which("ip") or subprocess.run([*unshare, "true"], check=False).returncode != 0:
        print("skipped: this needs iproute2, and the right to make a network namespace")
        sys.exit(SKIPPED)
    os.environ["QUORATE_BRIDGE_OF"] = str(os.getpid())
    os.execvp("unshare", [*unshare, sys.executable, *sys.argv])


class Machine:
    """A command runs on it if `prefix` stands before the command."""

    def __init__(self, number: int) -> None:
        assert os.environ.get("QUORATE_BRIDGE_OF") == str(os.getpid()), "enter_own_network was not called"
        self.address = f"192.0.2.{number}"
        self._port = f"to{number}"  # of the bridge
        self._keeper = spawn(["unshare", "--net", "sh", "-c", "echo; exec sleep inf"], stdout=subprocess.PIPE)
        assert self._keeper.stdout and self._keeper.stdout.readline()
        self.prefix = ["nsenter", "--net", f"--target={self._keeper.pid}"]
        run(f"ip link add name {self._port} up master hub type veth "
            f"peer name wire netns {self._keeper.pid}".split())
        self.run(f"ip link set lo up; ip link set wire up; ip address add {self.address}/24 dev wire")

    def run(self, line: str) -> str:
        return run([*self.prefix, "sh", "-ec", line])

    @contextlib.contextmanager
    def losing_packets_to(self, addresses: Iterable[str]) -> Iterator[None]:
        """The packets go to a hardware address that nobody has, so the sender gets no error."""
        with contextlib.ExitStack() as stack:
            for address in addresses:
                self.run(f"ip neighbour replace {address} dev wire lladdr 02:00:00:00:00:02 nud permanent")
                stack.callback(self.run, f"ip neighbour delete {address} dev wire")
            yield

    @contextlib.contextmanager
    def unplugged(self) -> Iterator[None]:
        """All packets from and to this machine are lost, from one moment on."""
        run(["ip", "link", "set", self._port, "nomaster"])
        try:
            yield
        finally:
            run(["ip", "link", "set", self._port, "master", "hub"])

    @contextlib.contextmanager
    def receiving_slowly(self, senders: Iterable["Machine"], bytes_per_s: int) -> Iterator[None]:
        """The senders share a link to this machine. Its queue holds 100 ms, and drops what does not fit."""
        def tc(kind: str, words: str) -> None:
            run(["tc", kind, "add", "dev", self._port, *words.split()])

        with contextlib.ExitStack() as stack:
            tc("qdisc", "root handle 1: htb")
            stack.callback(run, ["tc", "qdisc", "delete", "dev", self._port, "root"])
            tc("class", f"parent 1: classid 1:1 htb rate {8 * bytes_per_s}bit quantum 60000")
            tc("qdisc", f"parent 1:1 bfifo limit {bytes_per_s // 10}")
            for sender in senders:
                tc("filter", f"parent 1: protocol ip u32 match ip src {sender.address} flowid 1:1")
            yield
