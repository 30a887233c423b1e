// For failover.py: java RedissonWorkers SENTINELS PREFIX COPY

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;

public record RedissonWorkers(RedissonClient client) implements Workers.Locks {
  public static void main(String[] arguments) {
    Scene.orExit(() -> {
      RedissonClient client = Redissons.connect("sentinel", arguments[0], Workers.TTL_MS);
      Workers.start(arguments[1], arguments[2], () -> new RedissonWorkers(client));
    });
  }

  public boolean take(String name) throws InterruptedException {
    return client.getLock(name).tryLock(200, Workers.TTL_MS, MILLISECONDS);
  }

  public boolean holds(String name) { return client.getLock(name).isHeldByCurrentThread(); }

  // A try that Redisson has sent twice has entered the lock twice.
  public void release(String name) {
    RLock lock = client.getLock(name);
    while (lock.isHeldByCurrentThread()) lock.unlock();
  }
}
