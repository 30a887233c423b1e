// For elections_test: java RedissonBusy SENTINELS. Threads use semaphores and locks while the test acts. Any
// exception ends the program, and a command that took effect twice shows in a count.

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.redisson.api.RLock;
import org.redisson.api.RSemaphore;
import org.redisson.api.RedissonClient;

public final class RedissonBusy {
  private static final int PERMITS = 5;
  private static final List<Thread> THREADS = new ArrayList<>();
  private static final AtomicInteger BUSY = new AtomicInteger();
  private static volatile boolean goesOn = true;

  public static void main(String[] arguments) {
    Scene.tell(() -> {
      RedissonClient client = Redissons.connect("sentinel", arguments[0], Workers.TTL_MS);
      for (int i = 0; i < 4; ++i) use(client.getSemaphore("pool" + i));
      for (RLock lock : List.of(client.getLock("plain"), client.getFairLock("fair"))) {
        AtomicInteger holders = new AtomicInteger();
        use(lock, holders);
        use(lock, holders);
      }
      Scene.await("all threads", () -> BUSY.get() == THREADS.size());
      Scene.letTheTestAct();
      goesOn = false;
      for (Thread thread : THREADS) thread.join();
    });
  }

  private static void use(RSemaphore semaphore) {
    semaphore.trySetPermits(PERMITS);
    repeat(() -> {
      semaphore.acquire();
      semaphore.release();
      int permits = semaphore.availablePermits();
      Scene.expect(permits == PERMITS, semaphore.getName() + " has " + permits + " permits");
    });
  }

  private static void use(RLock lock, AtomicInteger holders) {
    repeat(() -> {
      try {
        lock.lock();
      } catch (org.redisson.client.RedisException error) {
        // Redisson does not repeat a SUBSCRIBE that it could not write to a closed connection.
        boolean wasClosed = error.getCause() instanceof java.nio.channels.ClosedChannelException
            || error.getMessage().contains("Can't write command: (SUBSCRIBE)");
        if (!wasClosed) throw error;
        return;
      }
      Scene.expect(holders.incrementAndGet() == 1, lock.getName() + " has two holders");
      int entries = lock.getHoldCount();
      Scene.expect(entries == 1, lock.getName() + " has " + entries + " entries");
      holders.decrementAndGet();
      lock.unlock();
    });
  }

  private static void repeat(Scene.Step round) {
    Thread thread = new Thread(() -> Scene.orExit(() -> {
      round.run();
      BUSY.incrementAndGet();
      while (goesOn) round.run();
    }));
    THREADS.add(thread);
    thread.start();
  }
}
