"""The commands behind the manual's figures. Each part's result lines go to a file in bench/results/."""
import json
import os
import platform
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from peerlib import Result  # first, since it sets the path of cluster

from cluster import BIN, run
from stored import GROUPS_PARTS, file_of

COMMANDS = {
    "libraries": "bench/libraries --c 1 16 256 4096 --bytes 104 --rounds 3 --warm 0.5 --secs 2",
    "sizes": "bench/libraries --c 64 --bytes 104 1024 8192 65536 --rounds 2 --secs 6 "
             "--peers libraft dragonboat-sessions",
    "loads": "bench/libraries --loads read --c 1 256 --rounds 2 --only Service libraft dragonboat-sessions; "
             "bench/libraries --loads store-write store-read --c 256 --rounds 1",
    "groups": "bench/groups --groups 1 10 --c 1000 --rounds 3 --secs 2; "
              "bench/groups --groups 100 --c 1000 --rounds 3 --secs 2 --trouble",
    "thousand": "bench/groups --groups 1000 --c 1000 --rounds 5 --secs 5",
    "recovery": "bench/groups --groups 1000 --c 1000 --rounds 1 --secs 5 --recovery --trouble",
    "failover": "lockbench --spawn 3 --nemesis kill-leader --strikes 20",
    "networks": "bench/networks --rows frozen black-holed --runs 4; "
                "bench/networks --rows hidden one-way narrow restart far snapshot --runs 2",
    "members": "lockbench --spawn 3 --members replace-all,grow-shrink,wipe,hand-over,stop-leader --repeat 3",
    "doors": "bench/doors --clients 64 256 --rounds 3 --warm 0.5 --secs 1.5",
    "etcd": "bench/etcd_door --clients 64 --keys 0 --rounds 3 --warm 0.5 --secs 2",
    "zookeeper": "bench/zookeeper_door --clients 64 --keys 0 --rounds 3 --warm 0.5 --secs 2 --heat 75",
    "memory": "lockbench --spawn 3 --mass locks --count 1000000",
}
PROGRAMS = ("embedded_bench", "floor", "groups_bench", "lockbench", "lockcheck", "lockctl", "lockd",
            "network_bench")
# The parts whose peer comes from a package. bench/peers/raft_bench/go.mod has the versions of the others.
PACKAGES = {"libraries": "libraft-dev", "sizes": "libraft-dev", "loads": "libraft-dev",
            "doors": "redis-server", "etcd": "etcd-server", "zookeeper": "zookeeper"}


def describe_run(root: Path, part: str) -> Result:
    """The first line of a part's file. The build is named by its preset, as its folder is."""
    model = re.search(r"^model name\s*: (.*)", Path("/proc/cpuinfo").read_text(), re.M)
    cores = f"{len(os.sched_getaffinity(0))} cores ({model[1] if model else platform.machine()})"
    system = platform.freedesktop_os_release()["PRETTY_NAME"]
    disk = run(["df", "--output=fstype", "/var/tmp"]).split()[-1]
    header = (root / "quorate/version.h").read_text()
    release = header.partition("#define QUORATE_VERSION_TEXT")[2].split('"')[1]
    package = subprocess.getoutput(f"dpkg-query --show {PACKAGES[part]}") if part in PACKAGES else ""
    version = re.search(r"\t(?:\d+:)?([\d.]+)", package)
    return {"command": COMMANDS[part], "release": release, "build": Path(BIN).resolve().parent.name,
            "machine": f"{cores}, {system} and {disk}", "peer_version": version[1] if version else ""}


def result_lines(root: Path, command: str) -> str:
    program, *words = command.split()
    if program in PROGRAMS:
        return subprocess.check_output([f"{BIN}/{program}", *words], text=True)
    with tempfile.NamedTemporaryFile() as out:
        subprocess.check_call([str(root / program), *words, "--out", out.name])
        return Path(out.name).read_text()


def measure(root: Path, parts: list[str]) -> None:
    needed = ("groups_bench",) if set(parts) <= set(GROUPS_PARTS) else PROGRAMS
    if missing := [name for name in needed if not Path(BIN, name).exists()]:
        sys.exit(f"{BIN} lacks {', '.join(missing)}; build them with:\n"
                 "  cmake --preset release && cmake --build --preset release -t quorate_bench")
    failed = []
    for part in parts:
        print(f"\n{part}: {COMMANDS[part]}", flush=True)
        file, about = file_of(root, part), describe_run(root, part)
        file.parent.mkdir(exist_ok=True)
        begin = time.monotonic()
        try:
            lines = [result_lines(root, command) for command in COMMANDS[part].split("; ")]
            file.write_text(json.dumps(about) + "\n" + "".join(lines))
        except (OSError, subprocess.CalledProcessError) as error:
            print(error, file=sys.stderr)
            failed.append(part)
        print(f"{part} took {time.monotonic() - begin:.0f} s", flush=True)
    if failed:
        sys.exit(f"finished parts are kept; for the rest run bench/headline --measure {' '.join(failed)}")
