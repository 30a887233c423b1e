// The workers of a program for failover.py, which describes their lines.

import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.LoggerFactory;

final class Workers {
  static final int TTL_MS = 600_000;
  private static final int WORKERS = 2, LOCKS = 6;

  // Each worker has its own, and calls it from one thread.
  interface Locks {
    boolean take(String name) throws Exception;

    boolean holds(String name) throws Exception;

    // Returns only if the worker does not hold the lock any more.
    void release(String name) throws Exception;
  }

  static void start(String prefix, String copy, Callable<Locks> make) {
    for (int i = 0; i < WORKERS; ++i) {
      String worker = copy + i;
      new Thread(() -> Scene.orExit(() -> work(worker, prefix, make.call())), worker).start();
    }
  }

  private static void work(String worker, String prefix, Locks locks) throws Exception {
    for (int round = 0;; ++round) {
      String name = prefix + ThreadLocalRandom.current().nextInt(LOCKS), kept = prefix + worker + "/" + round;
      Boolean took = orNull(() -> locks.take(name));
      if (Boolean.TRUE.equals(took)) {
        print("took", worker, name);
        if (Boolean.TRUE.equals(orNull(() -> locks.take(kept)))) print("keeps", worker, kept);
        Thread.sleep(20);
        if (Boolean.FALSE.equals(orNull(() -> locks.holds(name)))) print("lost", worker, name);
        print("leaves", worker, name);
      }
      for (boolean mayHold = !Boolean.FALSE.equals(took); mayHold;) {
        mayHold = null == orNull(() -> {
          locks.release(name);
          return true;
        });
      }
      Thread.sleep(5);
    }
  }

  private static Boolean orNull(Callable<Boolean> call) throws InterruptedException {
    try {
      return call.call();
    } catch (Exception failure) {
      LoggerFactory.getLogger(Workers.class).info("{}", failure.toString());
      Thread.sleep(100);
      return null;
    }
  }

  private static void print(String what, String worker, String lock) {
    byte[] line = (what + " " + worker + " " + lock + "\n").getBytes();
    System.out.write(line, 0, line.length);
  }
}
