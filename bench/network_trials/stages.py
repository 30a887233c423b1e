"""Three servers and their clients on machines of their own, for outages.py: lockd, or a Service.

  native   four sessions each acquire and release a lock of their own
  queue    four sessions pass one lock around, and hold it during their pause
  door     one client makes etcd's JSON put at a follower, and never tries another server
  jobs     four `lockctl run` hold a lock each, with a TTL of 10 s
  client   four clients call three Services, in a trial of their own

An election ends when a follower of lockd answers /leaderz, or with a Service's on_lead."""
import contextlib
import subprocess
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field

from cluster import LOCKCTL, Cluster, Server, wait_until
from network import Machine
from traffic import NETWORK_BENCH, Door, Events, running

# The events of the clients whose gaps are measured together, by their kind. The gap of a queue is between any
# two grants.
Clients = dict[str, list[list[str]]]
LOCK_CLIENTS: Clients = {"native": [[f"native {i}"] for i in range(4)],
                         "queue": [[f"queue {i}" for i in range(4)]], "door": [["door"]]}
SERVICE_CLIENTS: Clients = {"client": [[f"client {i}"] for i in range(4)]}


@dataclass
class Stage:
    """What is begun on it ends with `stack`."""
    stack: contextlib.ExitStack
    machines: dict[Server, Machine]  # the leader's first, then that of the follower whose door has a client
    clients_machine: Machine
    clients: Clients
    events: Events = field(default_factory=Events)
    jobs: list["subprocess.Popen[str]"] = field(default_factory=list)

    @property
    def leader(self) -> Server:
        return next(iter(self.machines))

    @property
    def followers(self) -> list[Server]:
        return list(self.machines)[1:]

    def addresses(self) -> list[str]:
        return sorted(each.address("client") for each in self.machines)

    def begin(self, *command: str) -> "subprocess.Popen[str]":
        return self.stack.enter_context(running([*self.clients_machine.prefix, *command]))

    def begin_clients(self, *words: str) -> None:
        self.events.follow(self.begin(NETWORK_BENCH, *words, *self.addresses()))

    def door(self, server: Server) -> Door:
        return self.stack.enter_context(Door(server, self.events))

    def have_all_succeeded(self, times: int, since: float) -> bool:
        return all(len(self.events.since(name, since)) >= times
                   for kind in self.clients.values() for names in kind for name in names)

    def elected_at(self) -> float | None:
        """When one of the followers began to lead."""
        return min((at for each in self.followers for at in self.events.since(f"{each.name} leads")),
                   default=None)

    def warm_up(self) -> None:
        wait_until(lambda: self.have_all_succeeded(5, since=0), "the clients")
        if self.elected_at() is not None:
            raise RuntimeError("the leader changed before the fault; is this machine idle?")


Staging = Callable[[Sequence[Machine], str], contextlib.AbstractContextManager[Stage]]


def leader_first(leader: Server, servers: list[Server], machines: Sequence[Machine]) -> dict[Server, Machine]:
    return dict(sorted(zip(servers, machines), key=lambda pair: pair[0] is not leader))


@contextlib.contextmanager
def lockd_stage(machines: Sequence[Machine], folder: str) -> Iterator[Stage]:
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(
            Cluster(options=["--insecure"], doors=["http"], parent=folder, machines=machines))
        stage = Stage(stack, leader_first(cluster.leader(), cluster.servers, machines), machines[3],
                      LOCK_CLIENTS)
        # A job ends by itself when its input closes, so none outlives the script.
        stage.jobs = [stage.begin(LOCKCTL, f"--endpoints={cluster.endpoints()}", "run", "--ttl=10s",
                                  f"job{i}", "--", "sh", "-c", "echo; exec cat") for i in range(4)]
        if not all(job.stdout and job.stdout.readline() for job in stage.jobs):
            raise RuntimeError("a job did not start")
        stage.begin_clients("lock")
        stage.door(stage.followers[0]).begin_small_puts()
        for follower in stage.followers:
            stage.door(follower).watch_for_lead()
        stage.warm_up()
        yield stage


@contextlib.contextmanager
def service_stage(machines: Sequence[Machine], folder: str) -> Iterator[Stage]:
    servers = [Server(folder, f"n{i + 1}", machines[i]) for i in range(3)]
    founders = [f"{each.name}={each.address('peer')},{each.address('client')}" for each in servers]
    events = Events()
    with contextlib.ExitStack() as stack:
        for server in servers:
            server.lockd = NETWORK_BENCH
            events.follow(server.launch("serve", server.directory, server.name, *founders,
                                        stdout=subprocess.PIPE))
            stack.callback(server.kill)
        leader = wait_until(lambda: next((each for each in servers if events.since(f"{each.name} leads")),
                                         None), "a leader")
        stage = Stage(stack, leader_first(leader, servers, machines), machines[3], SERVICE_CLIENTS, events)
        stage.begin_clients("call")
        stage.warm_up()
        yield stage
        for server in servers:
            if server.process and server.process.poll() is not None:
                raise RuntimeError(f"a server ended by itself:\n{server.read_log()[-4000:]}")
