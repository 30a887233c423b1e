"""What the scripts for ZooKeeper's clients share."""

import unittest

from cluster import Cluster


class AtTheDoor(unittest.TestCase):
    """Three servers, which can be cut off from each other."""
    cluster: Cluster

    @classmethod
    def setUpClass(cls) -> None:
        cluster = Cluster(doors=("redis", "http", "zookeeper"))
        cluster.relay_peers()
        cls.cluster = cls.enterClassContext(cluster)

    @classmethod
    def hosts(cls) -> list[str]:
        """The leader is the first."""
        leader = cls.cluster.leader()
        servers = sorted(cls.cluster.running(), key=lambda server: server is not leader)
        return [server.address("zookeeper") for server in servers]

    def fail_over(self) -> None:
        """The killed server is back for the next test."""
        leader = self.cluster.leader()
        leader.kill()
        self.addCleanup(self.cluster.wait_for_service)
        self.addCleanup(leader.start)
        self.cluster.leader()
