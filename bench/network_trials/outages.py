"""The trials of bench/networks in which a leader freezes, or real packets are lost or held up."""
import contextlib
import signal
import time
from collections.abc import Callable

from cluster import wait_until
from peerlib import Result
from stages import Stage

WATCH_S = 12  # longer than the sessions' TTL of 10 s
LINK_BYTES_PER_S = 2_000_000
BULK_BYTES = 32_000


def gaps_since(stage: Stage, begin: float) -> Result:
    """Of each kind of client, the longest gap that any of them has had."""
    end, figures = time.monotonic(), {}
    for kind, clients in stage.clients.items():
        gaps = [stage.events.longest_gap_s(names, begin, end) for names in clients]
        figures[f"{kind}_gap_s"] = None if None in gaps else max(filter(None, gaps))
    return figures


def losses(stage: Stage) -> Result:
    jobs = {"jobs_ended": sum(job.poll() is not None for job in stage.jobs)} if stage.jobs else {}
    return {**jobs, "sessions_lost": len(stage.events.since("lost"))}


def await_recovery(stage: Stage, begin: float) -> None:
    """A fault may take a while to stop the clients, so successes count only after two seconds."""
    with contextlib.suppress(TimeoutError):
        wait_until(lambda: stage.have_all_succeeded(3, since=begin + 2), "the clients", WATCH_S)


def watch_failover(stage: Stage) -> Result:
    begin = time.monotonic()
    await_recovery(stage, begin)
    elected_at = stage.elected_at()
    return {"election_s": elected_at and elected_at - begin, **gaps_since(stage, begin)}


def freeze_leader(stage: Stage) -> Result:
    assert stage.leader.process
    stage.leader.process.send_signal(signal.SIGSTOP)
    return watch_failover(stage)


def unplug_leader(stage: Stage) -> Result:
    with stage.machines[stage.leader].unplugged():
        return watch_failover(stage)


def hide_leader(stage: Stage) -> Result:
    leader, clients, begin = stage.machines[stage.leader], stage.clients_machine, time.monotonic()
    with leader.losing_packets_to([clients.address]), clients.losing_packets_to([leader.address]):
        time.sleep(WATCH_S)
        gaps = gaps_since(stage, begin)
        gaps.pop("door_gap_s", None)  # its client never talks to the leader
        return {**gaps, **losses(stage)}


def cut_leader_from_follower(stage: Stage) -> Result:
    begin = time.monotonic()
    with stage.machines[stage.leader].losing_packets_to([stage.followers[0].host]):
        time.sleep(WATCH_S / 2)  # a door may serve for 3 s without news of a leader, and fail afterwards
        return {"door_gap_s": gaps_since(stage, begin)["door_gap_s"]}


def overload(stage: Stage, begin_writer: Callable[[], None]) -> Result:
    """The share of the link is that of the second half of the run, when all queues are full."""
    with contextlib.ExitStack() as links:
        for machine in stage.machines.values():
            links.enter_context(machine.receiving_slowly(stage.machines.values(), LINK_BYTES_PER_S))
        begin_writer()
        time.sleep(WATCH_S / 2)
        half = time.monotonic()
        time.sleep(WATCH_S / 2)
        bytes_per_s = len(stage.events.since("bulk", half)) * BULK_BYTES / (time.monotonic() - half)
        result = {"link_share": bytes_per_s / LINK_BYTES_PER_S, **losses(stage)}
    return result


def overload_by(command: str) -> Callable[[Stage], Result]:
    """The writer is that command of network_bench."""
    words = (command, str(BULK_BYTES), str(2 * LINK_BYTES_PER_S / BULK_BYTES))
    return lambda stage: overload(stage, lambda: stage.begin_clients(*words))


def overload_by_door(stage: Stage) -> Result:
    return overload(stage, lambda: stage.door(stage.leader).begin_bulk_puts(BULK_BYTES, 2 * LINK_BYTES_PER_S))
