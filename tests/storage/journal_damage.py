"""One trial of `damage_campaign --journal`, on three real hosts.

A leader would repair a follower that has silently forgotten votes, and so hide the loss. Therefore one host
misses the last calls, and the other two are killed together. The damaged host and the one that is behind come
back first. The third follows at once, or stays away: a group that serves then has these calls from the
damaged host or not at all. It does not stay away where docs/guarantees.md says that only its return saves
them."""

import os
import random
import re
import time
from collections.abc import Callable
from pathlib import Path

from cluster import wait_until
from hosts import RUNNING, Host, Hosts, Refusal, check_ledger

JOURNAL_FILES = [*["*/*.log"] * 9, *["anchor"] * 3, "*/MANIFEST-*", "*/CURRENT"]
GROUPS = 5
CALLS_PER_S = 200


def crash(cluster: Hosts, draw: random.Random) -> list[Host]:
    """Returns a dead host that has missed calls, and two hosts that were killed together under load."""
    hosts = draw.sample(cluster.hosts, 3)
    cluster.found()
    cluster.load(CALLS_PER_S, cluster.groups)
    cluster.await_calls(cluster.groups, 5)
    cluster.check_ledgers()
    hosts[0].kill()
    cluster.load(CALLS_PER_S, cluster.groups)
    cluster.await_calls(cluster.groups, draw.choice([5, 40, 120]))
    if draw.random() < 0.5:  # so that the last records do not mention all groups
        cluster.load(CALLS_PER_S, cluster.groups[:2])
        cluster.await_calls(cluster.groups[:2], 20)
    time.sleep(draw.random() / 5)
    for host in hosts[1:]:
        host.process.kill()
    for host in hosts[1:]:
        host.kill()
    cluster.end_load()
    return hosts


def read_records(journal: str) -> bytes:
    return b"".join(log.read_bytes() for log in Path(journal).glob("*/*.log")).rstrip(b"\0")


def looks_like_an_earlier_kill(before: bytes, after: bytes) -> bool:
    """Whether just the last records are gone, from a 4 KiB boundary or a record's start on. The format is in
    storage/log/log_end.h."""
    page, block, header = 4096, 32768, 7
    cuts, at = list(range(0, len(before), page)), 0
    while at < len(before):
        cuts.append(at)
        at += min(header + int.from_bytes(before[at + 4:at + 6], "little"), block - at % block)
    return any(before[:cut].rstrip(b"\0") == after for cut in cuts if cut > len(before) - 2 * page)


def start_damaged(host: Host) -> None:
    """Follows the advice of a refusal."""
    try:
        host.start()
    except Refusal as refusal:
        assert "move that folder away" in str(refusal), refusal
        host.kill()
        os.rename(f"{host.directory}/groups.journal", f"{host.directory}.journal")
        host.start()


def groups_in_doubt(host: Host) -> list[str]:
    return [mark.parent.name for mark in Path(host.directory).glob("groups/*/doubt")]


def outcomes_on(host: Host) -> dict[str, str]:
    in_doubt = groups_in_doubt(host)
    return {group: "refused" if replica.role not in RUNNING else "healed" if group in in_doubt else "harmless"
            for group, replica in host.replicas().items()}


def come_back_to_one(cluster: Hosts, victim: Host) -> dict[str, str]:
    """Only the host that has missed calls is running."""
    start_damaged(victim)
    outcomes = outcomes_on(victim)
    # A replica that has lost a batch may need slots of the host that is down, as one in doubt does.
    for group in re.findall(r"(\S+): the disk is damaged", victim.log.read_text(errors="replace")):
        if outcomes[group] == "harmless":
            outcomes[group] = "healed"
    for group, told in cluster.outcomes().items():
        if outcomes[group] == "harmless":
            check_ledger(group, cluster.client.order("ask", group)[0], told)
    if "healed" in outcomes.values():
        time.sleep(3)  # a replica that votes despite its doubt would now overwrite the calls
    return outcomes


def come_back_together(cluster: Hosts, victim: Host, whole: Host) -> dict[str, str]:
    """Each replica is refused by its peers, or recovers. No group has lost a call."""
    start_damaged(victim)
    whole.start()
    for group, told in cluster.outcomes().items():
        check_ledger(group, cluster.client.order("ask", group)[0], told)
    wait_until(lambda: all(replica.role not in RUNNING or [replica.text] == cluster.client.order("ask", group)
                           for group, replica in victim.replicas().items()), "replicas to end or catch up")
    return outcomes_on(victim)


def crash_and_recover(draw: random.Random, harm_journal: Callable[[str], object],
                      alarms: str = "") -> list[str]:
    """Returns the outcome of each group. `harm_journal` gets the folder. No log may match `alarms`."""
    with Hosts([None] * 3, GROUPS) as cluster:
        behind, victim, whole = crash(cluster, draw)
        journal = f"{victim.directory}/groups.journal"
        records = read_records(journal)
        harm_journal(journal)
        behind.start()
        if draw.random() < 0.5 or looks_like_an_earlier_kill(records, read_records(journal)):
            outcomes = come_back_together(cluster, victim, whole)
        else:
            outcomes = come_back_to_one(cluster, victim)
            whole.start()
        wait_until(lambda: "healed" not in outcomes_on(victim).values(), "the end of doubt")
        for group, outcome in outcomes_on(victim).items():
            if outcome == "refused":  # also a replica in doubt, if a peer has seen more on its disk [N1]
                assert outcomes[group] != "harmless", f"{group} has served before it was refused"
                outcomes[group] = outcome
                cluster.begin_move(group, source=victim, target=victim)
        cluster.await_moves()
        cluster.load(CALLS_PER_S, cluster.groups)
        cluster.await_calls(cluster.groups)
        cluster.check_ledgers()
        for host in cluster.hosts:
            host.stop()
            log = host.log.read_text(errors="replace").replace(cluster.folder, "")
            alarm = alarms and re.search(f"^.*({alarms}).*", log, re.MULTILINE)
            assert not alarm, f"{host.name} is whole, but says: {alarm[0]}"
        assert not alarms or set(outcomes.values()) == {"harmless"}, f"nothing is damaged, but: {outcomes}"
        return list(outcomes.values())
