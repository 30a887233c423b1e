// Curator's recipes. A lock lasts as long as its session.

import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.ZooKeeper;

public final class CuratorHolders {
  public static void main(String[] arguments) {
    Serve.run(arguments, (recipe, addresses, name, owner) -> {
      CuratorFramework client = Clients.connect(addresses, Serve.ttlMs);
      ZooKeeper session = client.getZookeeperClient().getZooKeeper();
      Recipe.Lock lock = Recipe.valueOf(recipe).at(client, "/" + name);
      return ttlMs -> {
        lock.take().run();
        return new Serve.Hold(() -> session.getState().isConnected(), Serve.done(lock.release()::run));
      };
    });
  }
}
