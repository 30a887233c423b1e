"""What every peer's script needs: tests/rig, servers stopped by pid, what they use, result lines."""

import argparse
import json
import os
import resource
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterable
from typing import Any

sys.path.append(os.path.realpath(f"{__file__}/../../../tests/rig"))

from cluster import is_listening, wait_until  # noqa: E402

Result = dict[str, Any]

TICKS_PER_S = os.sysconf("SC_CLK_TCK")

# What identifies a result; all else is a figure.
NAMES = ("system", "workload", "c", "round")

# An interrupted script must still stop its servers: SystemExit runs the `finally` blocks.
signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))


def parser_for(description: str | None) -> argparse.ArgumentParser:
    """The flags that all scripts have."""
    parser = argparse.ArgumentParser(
        description=description, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--bin", required=True, help="the folder of the load generators")
    parser.add_argument("--dir", default="peers-data", help="servers' data; must be a real disk")
    parser.add_argument("--out", help="append result lines to this file, too")
    parser.add_argument("--c", default="1,16,64,256", help="clients; contend has 8")
    parser.add_argument("--warm", type=float, default=2, help="warm-up seconds")
    parser.add_argument("--secs", type=float, default=10, help="measured seconds")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--first-round", type=int, default=0, help="its number in the results")
    parser.add_argument("--calls", action="store_true",
                        help="count the servers' system calls with perf, and print nothing else")
    return parser


# ---- processes ----------------------------------------------------------------------------------

def new_folder(parent: str, name: str) -> str:
    folder = os.path.join(os.path.abspath(parent), name)
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    return folder


def with_children(pid: int) -> list[int]:
    pids = [pid]
    try:
        for thread in os.listdir(f"/proc/{pid}/task"):
            with open(f"/proc/{pid}/task/{thread}/children") as file:
                for child in file.read().split():
                    pids += with_children(int(child))
    except OSError:
        pass  # it has ended
    return pids


def cpu_s(pids: Iterable[int]) -> float:
    """User and system seconds of the processes, their children and those they have reaped."""
    ticks = 0
    for root in pids:
        for pid in with_children(root):
            try:
                with open(f"/proc/{pid}/stat") as file:
                    fields = file.read().rsplit(")", 1)[1].split()
                ticks += sum(int(field) for field in fields[11:15])
            except OSError:
                pass
    return ticks / TICKS_PER_S


def rss_mb(pid: int) -> float:
    kilobytes = 0
    for process in with_children(pid):
        try:
            with open(f"/proc/{process}/status") as file:
                for line in file:
                    if line.startswith("VmRSS"):
                        kilobytes += int(line.split()[1])
        except OSError:
            pass
    return round(kilobytes / 1024, 1)


def wait_for_port(port: int) -> None:
    wait_until(lambda: is_listening(port), f"a listener on port {port}")


def stop(processes: Iterable[subprocess.Popen[Any]]) -> None:
    processes = list(processes)
    for process in processes:
        if process.poll() is None:
            process.send_signal(signal.SIGTERM)
    for process in processes:
        try:
            process.wait(10)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


# ---- system calls -------------------------------------------------------------------------------

class CallCounter:
    """Counts the system calls of processes from now on. That makes each call slower, so what is
    measured meanwhile is good for nothing else."""

    COMMAND = ("perf", "stat", "-x", ",", "-e", "raw_syscalls:sys_enter")

    @classmethod
    def is_possible(cls) -> bool:
        """The kernel lets root, or whoever may read tracefs, count them."""
        try:
            probe = subprocess.run([*cls.COMMAND, "true"], capture_output=True, text=True)
        except OSError:
            return False
        return probe.returncode == 0 and probe.stderr.split(",")[0].isdigit()

    def __init__(self, pids: Iterable[int]) -> None:
        everyone = ",".join(str(each) for pid in pids for each in with_children(pid))
        self.perf = subprocess.Popen([*self.COMMAND, "-p", everyone], stderr=subprocess.PIPE,
                                     text=True)
        self.begun = time.monotonic()

    def per_second(self) -> float:
        """Ends the count."""
        seconds = time.monotonic() - self.begun
        self.perf.send_signal(signal.SIGINT)
        _, text = self.perf.communicate()
        # A thread that ended before the count began gets a warning, on a line of its own.
        counted = [first for line in text.splitlines() if (first := line.split(",")[0]).isdigit()]
        return int(counted[0]) / seconds if counted else sys.exit(f"perf stat: {text}")


def only_calls(result: Result, calls_per_s: float) -> Result:
    return {**{name: result[name] for name in NAMES if name in result},
            "calls_per_op": round(calls_per_s / max(1, result["ops_per_s"]), 3)}


# ---- results ------------------------------------------------------------------------------------

def emit(result: Result, out: str | None) -> None:
    line = json.dumps(result)
    print(line, flush=True)
    if out:
        with open(out, "a") as file:
            file.write(line + "\n")


def measure(command: list[str], pids: list[int], arguments: argparse.Namespace,
            number: int) -> None:
    """Runs a load generator that prints one JSON line, and adds what the servers used meanwhile.

    It says "measuring" and "measured" on stderr; what the servers use counts between the two.
    """
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    load = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    assert load.stdout and load.stderr
    at: dict[str, tuple[float, float]] = {}
    complaints = []
    counter, calls_per_s = None, 0.0
    for line in load.stderr:
        if line.strip() not in ("measuring", "measured"):
            complaints.append(line)
            continue
        if counter:
            calls_per_s = counter.per_second()
        elif arguments.calls:
            counter = CallCounter(pids)
        at[line.strip()] = (cpu_s(pids), time.time())
    output = load.stdout.read()
    if load.wait() != 0 or len(at) != 2:
        sys.exit(f"{command} failed: {output[-500:]}{''.join(complaints)[-800:]}")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    result: Result = {**json.loads(output.splitlines()[-1]), "round": number}
    if arguments.calls:
        return emit(only_calls(result, calls_per_s), arguments.out)
    server_cpu_s = at["measured"][0] - at["measuring"][0]
    client_cpu_s = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
    result.update(
        wall_s=round(at["measured"][1] - at["measuring"][1], 2),
        server_cpu_s=round(server_cpu_s, 2),
        server_cpu_s_per_10k=round(server_cpu_s / max(1, result["ops"]) * 1e4, 3),
        client_cpu_s=round(client_cpu_s, 2),
        rss_mb=[rss_mb(pid) for pid in pids])
    emit(result, arguments.out)


def client_counts(workload: str, arguments: argparse.Namespace) -> list[int]:
    """As many contenders as keep one lock busy, and few enough to see each one's share."""
    return [8] if workload == "contend" else [int(count) for count in arguments.c.split(",")]


def failover_result(path: str, killed_at_us: int) -> Result:
    """From lines "begin end ok" of a load under which the leader was killed at that moment."""
    with open(path) as file:
        rows = [(int(begin), int(end), int(ok)) for begin, end, ok in
                (line.split() for line in file if len(line.split()) == 3)]
    rows.sort(key=lambda row: row[1])
    # What began right after the kill may still have been answered by a socket's buffer.
    first = next((end for begin, end, ok in rows if ok and begin > killed_at_us + 20_000), None)
    ends = sorted(end for _, end, ok in rows if ok)
    gaps = [later - earlier for earlier, later in zip(ends, ends[1:]) if later > killed_at_us]
    return {
        "first_write_after_kill_s": round((first - killed_at_us) / 1e6, 3) if first else None,
        "longest_gap_s": round(max(gaps, default=0) / 1e6, 3),
        "ok": len(ends),
        "failed": len(rows) - len(ends)}
