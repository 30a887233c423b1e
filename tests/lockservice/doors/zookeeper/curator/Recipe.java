// Curator's locks and elections, behind the same two calls.

import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderSelector;
import org.apache.curator.framework.recipes.leader.LeaderSelectorListener;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMultiLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreMutex;
import org.apache.curator.framework.state.ConnectionState;

enum Recipe {
  MUTEX, SEMAPHORE_MUTEX, READ_LOCK, WRITE_LOCK, MULTI_LOCK, LATCH, SELECTOR;

  // One thread must make both calls.
  record Lock(Clients.Step take, Clients.Step release) {
    Lock(InterProcessLock lock) { this(lock::acquire, lock::release); }
  }

  Lock at(CuratorFramework client, String path) {
    return switch (this) {
      case MUTEX -> new Lock(new InterProcessMutex(client, path));
      case SEMAPHORE_MUTEX -> new Lock(new InterProcessSemaphoreMutex(client, path));
      case READ_LOCK -> new Lock(new InterProcessReadWriteLock(client, path).readLock());
      case WRITE_LOCK -> new Lock(new InterProcessReadWriteLock(client, path).writeLock());
      case MULTI_LOCK -> new Lock(new InterProcessMultiLock(client, List.of(path, path + "-second")));
      case LATCH -> latch(client, path);
      case SELECTOR -> selector(client, path);
    };
  }

  private static Lock latch(CuratorFramework client, String path) {
    AtomicReference<LeaderLatch> latch = new AtomicReference<>();
    return new Lock(() -> {
      latch.set(new LeaderLatch(client, path));
      latch.get().start();
      latch.get().await();
    }, () -> latch.get().close());
  }

  // Its leader stays in office while it is SUSPENDED, as the holders of the locks do. No session of a story ends.
  private static Lock selector(CuratorFramework client, String path) {
    Semaphore elected = new Semaphore(0);
    Semaphore resigned = new Semaphore(0);
    LeaderSelectorListener listener = new LeaderSelectorListener() {
      public void takeLeadership(CuratorFramework ignored) throws InterruptedException {
        elected.release();
        resigned.acquire();
      }

      public void stateChanged(CuratorFramework ignored, ConnectionState state) {}
    };
    return new Lock(() -> {
      new LeaderSelector(client, path, listener).start();
      elected.acquire();
    }, resigned::release);
  }
}
