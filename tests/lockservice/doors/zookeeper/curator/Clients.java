// Curator's clients, and what all programs in this folder need beside them.

import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.HostProvider;

final class Clients {
  interface Step {
    void run() throws Exception;
  }

  // ZooKeeper's own provider shuffles the servers. With this one, the test chooses where a client begins.
  private static final class InOrder implements HostProvider {
    private final List<InetSocketAddress> servers;
    private int attempts;

    InOrder(String endpoints) { servers = new ConnectStringParser(endpoints).getServerAddresses(); }

    public int size() { return servers.size(); }

    public InetSocketAddress next(long spinDelayMs) {
      InetSocketAddress server = servers.get(attempts++ % size());
      return new InetSocketAddress(server.getHostString(), server.getPort());
    }

    public void onConnected() {}

    public boolean updateServerList(Collection<InetSocketAddress> others, InetSocketAddress current) {
      throw new AssertionError("the client was told of other servers: " + others);
    }
  }

  static CuratorFramework connect(String endpoints, int sessionMs) throws InterruptedException {
    CuratorFramework client = CuratorFrameworkFactory.builder().connectString(endpoints)
        .sessionTimeoutMs(sessionMs).connectionTimeoutMs(sessionMs).retryPolicy(new RetryForever(100))
        .defaultData(new byte[0])
        .zookeeperFactory((hosts, timeoutMs, watcher, mayBeReadOnly) ->
            new ZooKeeper(hosts, timeoutMs, watcher, mayBeReadOnly, new InOrder(hosts)))
        .build();
    client.start();
    client.blockUntilConnected();
    return client;
  }

  // A failure ends the program, which the client's threads would keep alive.
  static void orExit(Step step) {
    try {
      step.run();
    } catch (Throwable failure) {
      System.err.print(Thread.currentThread().getName() + ": ");
      failure.printStackTrace();
      System.exit(1);
    }
  }
}
