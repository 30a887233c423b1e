// A contender for nemesis/one_name_test: java Holder ENDPOINTS PATH SESSION_MS
//
// It answers each line with a line. "take" gets the token, or "no"; "work" gets "work" as long as the holder may work,
// and then "no"; "release" gets "released".

import java.util.Scanner;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.data.Stat;

public final class Holder extends InterProcessMutex {
  private final CuratorFramework client;
  private volatile boolean wasSuspended;

  private Holder(CuratorFramework client, String path) {
    super(client, path);
    this.client = client;
    client.getConnectionStateListenable().addListener((ignored, state) -> {
      if (!state.isConnected()) wasSuspended = true;
    });
  }

  public static void main(String[] arguments) {
    Clients.orExit(() -> {
      Holder holder = new Holder(Clients.connect(arguments[0], Integer.parseInt(arguments[2])), arguments[1]);
      for (Scanner lines = new Scanner(System.in); lines.hasNextLine();) {
        System.out.println(holder.answer(lines.nextLine()));
      }
      System.exit(0);
    });
  }

  private String answer(String line) throws Exception {
    if (line.equals("take")) return take();
    if (line.equals("work")) return wasSuspended ? "no" : line;
    if (isOwnedByCurrentThread()) release();
    return "released";
  }

  // A node that still is this session's shows that a suspension during the wait did no harm.
  private String take() throws Exception {
    try {
      acquire();
    } catch (KeeperException.NoNodeException sessionEndedWhileWaiting) {
      return "no";
    }
    wasSuspended = false;
    Stat node = client.checkExists().forPath(getLockPath());
    boolean isOwn =
        node != null && node.getEphemeralOwner() == client.getZookeeperClient().getZooKeeper().getSessionId();
    return isOwn ? Long.toString(node.getCzxid()) : "no";
  }
}
