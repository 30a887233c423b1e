// Redisson's locks with the watchdog, and its permits with a lease, through Sentinel.

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.redisson.api.RLock;
import org.redisson.api.RPermitExpirableSemaphore;
import org.redisson.api.RReadWriteLock;
import org.redisson.api.RedissonClient;

public final class RedissonHolders {
  private static final Map<String, RedissonClient> CLIENTS = new ConcurrentHashMap<>();

  public static void main(String[] arguments) {
    System.setProperty("readsAtMaster", "true");
    Serve.run(arguments, RedissonHolders::open);
  }

  private static Serve.Taker open(String kind, String addresses, String name, String owner) throws Exception {
    String key = owner + "@" + addresses;
    if (!CLIENTS.containsKey(key)) CLIENTS.put(key, Redissons.connect("sentinel", addresses, Serve.ttlMs));
    RedissonClient client = CLIENTS.get(key);
    if (kind.equals("PermitExpirableSemaphore")) return permit(client.getPermitExpirableSemaphore(name));
    if (kind.equals("MultiLock")) {
      RLock first = client.getLock(name);
      return waiting(client.getMultiLock(first, client.getLock(name + "-second")), first);
    }
    // By its name, since not every release has every kind.
    Object made = RedissonClient.class.getMethod("get" + kind, String.class).invoke(client, name);
    // Every second holder reads, so no two readers meet.
    if (made instanceof RReadWriteLock both) made = owner.equals("0") ? both.readLock() : both.writeLock();
    RLock lock = (RLock) made;
    if (!kind.equals("FairLock")) return waiting(lock, lock);
    // At Redis, a fair waiter of 3.17 that has no time limit sleeps on when the lock of a dead holder expires.
    return ttlMs -> lock.tryLock(Serve.ttlMs / 2, lease(ttlMs), MILLISECONDS) ? hold(lock, lock) : null;
  }

  private static Serve.Taker waiting(RLock lock, RLock part) {
    return ttlMs -> {
      lock.lock(lease(ttlMs), MILLISECONDS);
      return hold(lock, part);
    };
  }

  // Without a lease time, the watchdog renews the lock.
  private static long lease(int ttlMs) { return ttlMs == Serve.ttlMs ? -1 : ttlMs; }

  private static Serve.Hold hold(RLock lock, RLock part) {
    return new Serve.Hold(part::isHeldByCurrentThread, Serve.done(lock::unlock));
  }

  private static Serve.Taker permit(RPermitExpirableSemaphore semaphore) {
    semaphore.trySetPermits(1);
    return ttlMs -> {
      String id = semaphore.tryAcquire(0, ttlMs, MILLISECONDS);
      if (id == null) return null;
      return new Serve.Hold(
          () -> semaphore.updateLeaseTime(id, ttlMs, MILLISECONDS), () -> semaphore.tryRelease(id));
    };
  }
}
