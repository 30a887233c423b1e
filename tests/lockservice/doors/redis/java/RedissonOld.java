// Stories with what Redisson 3.17 has, for redisson_test: java RedissonOld MODE ENDPOINTS STORY
// RedissonMiddle and RedissonNew add scenes for what came later.

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.redisson.api.RLock;
import org.redisson.api.RPermitExpirableSemaphore;
import org.redisson.api.RReadWriteLock;
import org.redisson.api.RSemaphore;
import org.redisson.api.RedissonClient;
import org.redisson.client.RedisException;

public final class RedissonOld {
  static final int WATCHDOG_MS = 5000;
  static RedissonClient ours, theirs;

  interface Kind extends BiFunction<RedissonClient, String, RLock> {}

  static final Kind READ = (client, name) -> client.getReadWriteLock(name).readLock();
  static final Kind WRITE = (client, name) -> client.getReadWriteLock(name).writeLock();

  public static void main(String[] arguments) { tell(RedissonOld.class, arguments); }

  // A story is a method of `release`, or else of this class.
  static void tell(Class<?> release, String[] arguments) {
    Scene.tell(() -> {
      int watchdogMs = Integer.getInteger("watchdog", WATCHDOG_MS);
      ours = Redissons.connect(arguments[0], arguments[1], watchdogMs);
      theirs = Redissons.connect(arguments[0], arguments[1], watchdogMs);
      try {
        release.getDeclaredMethod(arguments[2]).invoke(null);
      } catch (NoSuchMethodException missing) {
        RedissonOld.class.getDeclaredMethod(arguments[2]).invoke(null);
      }
    });
  }

  static void answers() {
    startScenesOf("lock", RedissonClient::getLock);
    startScenesOf("spin", RedissonClient::getSpinLock);
    startScenesOf("fair", RedissonClient::getFairLock);
    startScenesOf("write", WRITE);
    Scene.start("lock wakes", scene -> wakes(scene, RedissonClient::getLock, RedissonClient::getLock));
    Scene.start("{braces} wakes", scene -> wakes(scene, RedissonClient::getLock, RedissonClient::getLock));
    Scene.start("fair wakes", scene -> wakes(scene, RedissonClient::getFairLock, RedissonClient::getFairLock));
    Scene.start("writer wakes reader", scene -> wakes(scene, WRITE, READ));
    Scene.start("reader wakes writer", scene -> wakes(scene, READ, WRITE));
    Scene.start("{braces} reentry", scene -> reentry(scene, RedissonClient::getLock));
    Scene.start("shorter", RedissonOld::aReentryAsksForLessTime);
    Scene.start("watchdog", RedissonOld::theWatchdogKeepsManyLocks);
    Scene.start("readers", RedissonOld::readersShare);
    Scene.start("kept readers", RedissonOld::theWatchdogKeepsAllReaders);
    Scene.start("downgrade", RedissonOld::aWriterBecomesAReader);
    Scene.start("multi", RedissonOld::aMultiLockTakesAllOrNone);
    Scene.start("queue", RedissonOld::aFairLockKeepsTheOrder);
    Scene.start("{braces} queue", RedissonOld::aFairLockKeepsTheOrder);
    Scene.start("semaphore", RedissonOld::aSemaphoreCounts);
    Scene.start("permits", RedissonOld::permitsHaveIds);
    Scene.start("permits expire", RedissonOld::permitsExpire);
  }

  static void startScenesOf(String title, Kind kind) {
    Scene.start(title + " reentry", scene -> reentry(scene, kind));
    Scene.start(title + " lease", scene -> leaseTime(scene, kind));
    Scene.start(title + " force", scene -> force(scene, kind));
    Scene.start(title + " turns", scene -> turns(scene, kind));
  }

  // ---- locks

  static void reentry(Scene scene, Kind kind) throws Exception {
    RLock lock = kind.apply(ours, scene.name), rival = kind.apply(theirs, scene.name);
    Actor other = new Actor();
    scene.say("locked at first", lock.isLocked());
    scene.sayTime("time of a free lock", lock.remainTimeToLive());
    scene.sayFailure("unlock of a free lock", lock::unlock);
    scene.say("first entry", lock.tryLock(0, 100, SECONDS));
    scene.say("second entry", lock.tryLock(0, 100, SECONDS));
    scene.say("count", lock.getHoldCount());
    scene.say("held", lock.isHeldByCurrentThread());
    scene.say("locked", rival.isLocked());
    scene.say("another client tries", rival.tryLock());
    scene.say("another client waits", rival.tryLock(200, MILLISECONDS));
    scene.say("another thread tries", other.ask(lock::tryLock));
    scene.say("another thread holds", other.ask(lock::isHeldByCurrentThread));
    scene.say("another thread's count", other.ask(lock::getHoldCount));
    scene.sayFailure("another client unlocks", rival::unlock);
    scene.sayFailure("another thread unlocks", () -> other.run(lock::unlock));
    lock.unlock();
    scene.say("count after one unlock", lock.getHoldCount());
    scene.say("locked after one unlock", rival.isLocked());
    lock.unlock();
    scene.say("count after two", lock.getHoldCount());
    scene.say("locked after two", rival.isLocked());
    scene.sayFailure("a third unlock", lock::unlock);
  }

  static void leaseTime(Scene scene, Kind kind) throws Exception {
    RLock lock = kind.apply(ours, scene.name), rival = kind.apply(theirs, scene.name);
    long start = System.nanoTime();
    lock.lock(1, SECONDS);
    // A fair waiter of 3.17 that asks Redis just as the lease ends sleeps for all of its time to wait.
    Scene.await("the next holder", () -> rival.tryLock(5, 100, SECONDS));
    scene.say("not before the end", System.nanoTime() - start >= MILLISECONDS.toNanos(990));
    scene.sayTime("time", rival.remainTimeToLive());
    scene.say("the first holds", lock.isHeldByCurrentThread());
    scene.sayFailure("the first unlocks", lock::unlock);
    scene.say("the next holds", rival.isHeldByCurrentThread());
    rival.unlock();
  }

  static void aReentryAsksForLessTime(Scene scene) {
    RLock lock = ours.getLock(scene.name);
    lock.lock(50, SECONDS);
    lock.lock(100, SECONDS);
    scene.sayTime("time after a longer entry", lock.remainTimeToLive());
    lock.lock(20, SECONDS);
    scene.sayTime("time after a shorter entry", lock.remainTimeToLive());
  }

  static void force(Scene scene, Kind kind) {
    RLock lock = kind.apply(ours, scene.name), rival = kind.apply(theirs, scene.name);
    scene.say("of a free lock", rival.forceUnlock());
    lock.lock(100, SECONDS);
    lock.lock(100, SECONDS);
    scene.say("of a held lock", rival.forceUnlock());
    scene.say("held", lock.isHeldByCurrentThread());
    scene.say("the next holder", rival.tryLock());
    scene.sayFailure("the first unlocks", lock::unlock);
    rival.unlock();
  }

  static void turns(Scene scene, Kind kind) throws Exception {
    AtomicInteger inside = new AtomicInteger(), overlaps = new AtomicInteger(), turns = new AtomicInteger();
    List<Thread> threads = new ArrayList<>();
    for (RedissonClient client : List.of(ours, ours, theirs, theirs)) {
      RLock lock = kind.apply(client, scene.name);
      threads.add(new Thread(() -> Scene.orExit(() -> {
        for (int turn = 0; turn < 5; ++turn) {
          lock.lock();
          if (inside.incrementAndGet() > 1 || !lock.isHeldByCurrentThread()) overlaps.incrementAndGet();
          turns.incrementAndGet();
          inside.decrementAndGet();
          lock.unlock();
        }
      })));
    }
    threads.forEach(Thread::start);
    for (Thread thread : threads) thread.join();
    scene.say("turns and overlaps", List.of(turns, overlaps));
  }

  static void wakes(Scene scene, Kind holding, Kind waiting) throws Exception {
    RLock lock = holding.apply(ours, scene.name), rival = waiting.apply(theirs, scene.name);
    sayIfWoken(scene, () -> lock.lock(100, SECONDS), lock::unlock, () -> {
      rival.lock(100, SECONDS);
      rival.unlock();
    });
  }

  // A waiter that is not woken asks the door again after two seconds. The best of three rounds counts.
  static void sayIfWoken(Scene scene, Scene.Step take, Scene.Step give, Scene.Step wait) throws Exception {
    Actor waiter = new Actor();
    long best = Long.MAX_VALUE;
    for (int round = 0; round < 3; ++round) {
      take.run();
      long start = System.nanoTime();
      Future<?> served = waiter.block(wait);
      give.run();
      served.get();
      best = Math.min(best, System.nanoTime() - start);
    }
    scene.say("woken at once", best < MILLISECONDS.toNanos(1500));
  }

  static void theWatchdogKeepsManyLocks(Scene scene) throws Exception {
    List<Kind> kinds = List.of(RedissonClient::getLock, RedissonClient::getSpinLock, RedissonClient::getFairLock,
        WRITE, READ);
    List<RLock> locks = IntStream.range(0, 250)
        .mapToObj(i -> kinds.get(i < 240 ? 0 : i % kinds.size()).apply(ours, scene.name + "/" + i)).toList();
    locks.forEach(RLock::lock);
    outlastTheWatchdog(scene.name);
    scene.say("held", locks.stream().filter(RLock::isHeldByCurrentThread).count());
    locks.forEach(RLock::unlock);
    scene.say("locked at the end", locks.stream().filter(RLock::isLocked).count());
  }

  // Returns well after a lock that nobody renews has expired.
  static void outlastTheWatchdog(String name) throws Exception {
    RLock clock = theirs.getLock(name + "/clock");
    clock.lock(theirs.getConfig().getLockWatchdogTimeout() * 2, MILLISECONDS);
    Scene.await("a lease to end", () -> !clock.isLocked());
  }

  // ---- read-write locks

  static void readersShare(Scene scene) throws Exception {
    RReadWriteLock lock = ours.getReadWriteLock(scene.name), rival = theirs.getReadWriteLock(scene.name);
    scene.sayFailure("unlock of a free lock", lock.readLock()::unlock);
    scene.say("a reader", lock.readLock().tryLock(0, 100, SECONDS));
    scene.say("its second entry", lock.readLock().tryLock(0, 100, SECONDS));
    scene.say("count", lock.readLock().getHoldCount());
    scene.say("an upgrade", lock.writeLock().tryLock());
    scene.sayFailure("a stranger unlocks", rival.readLock()::unlock);
    scene.sayFailure("the reader unlocks as a writer", lock.writeLock()::unlock);
    scene.say("another reader", rival.readLock().tryLock(0, 100, SECONDS));
    scene.say("locked to read and write", List.of(rival.readLock().isLocked(), rival.writeLock().isLocked()));
    scene.say("a writer's force", rival.writeLock().forceUnlock());
    lock.readLock().unlock();
    lock.readLock().unlock();
    scene.say("a writer beside the last reader", lock.writeLock().tryLock());
    scene.say("a reader's force", lock.readLock().forceUnlock());
    scene.say("the last reader holds", rival.readLock().isHeldByCurrentThread());
    scene.say("a writer at the end", lock.writeLock().tryLock(0, 100, SECONDS));
    scene.say("a reader beside it", rival.readLock().tryLock());
    scene.say("a reader's force against it", rival.readLock().forceUnlock());
  }

  static void theWatchdogKeepsAllReaders(Scene scene) throws Exception {
    RLock lock = READ.apply(ours, scene.name);
    List<Actor> readers = List.of(new Actor(), new Actor(), new Actor(), new Actor());
    for (Actor reader : readers) reader.run(lock::lock);
    readers.get(0).run(lock::unlock);
    outlastTheWatchdog(scene.name);
    for (int i = 0; i < readers.size(); ++i)
      scene.say("reader " + i + " holds", readers.get(i).ask(lock::isHeldByCurrentThread));
    for (int i = 1; i < readers.size(); ++i) {
      scene.say("a writer before reader " + i + " leaves", WRITE.apply(theirs, scene.name).tryLock());
      readers.get(i).run(lock::unlock);
    }
    scene.say("a writer at the end", WRITE.apply(theirs, scene.name).tryLock(0, 100, SECONDS));
  }

  static void aWriterBecomesAReader(Scene scene) throws Exception {
    RReadWriteLock lock = ours.getReadWriteLock(scene.name), rival = theirs.getReadWriteLock(scene.name);
    lock.writeLock().lock(100, SECONDS);
    scene.say("the writer reads", lock.readLock().tryLock(0, 100, SECONDS));
    scene.say("counts", List.of(lock.readLock().getHoldCount(), lock.writeLock().getHoldCount()));
    scene.say("locked to read and write", List.of(rival.readLock().isLocked(), rival.writeLock().isLocked()));
    scene.say("another reader before", rival.readLock().tryLock());
    lock.writeLock().unlock();
    scene.say("counts afterwards", List.of(lock.readLock().getHoldCount(), lock.writeLock().getHoldCount()));
    scene.say("another writer", rival.writeLock().tryLock());
    scene.say("writing again", lock.writeLock().tryLock());
    scene.say("another reader afterwards", rival.readLock().tryLock(0, 100, SECONDS));
    lock.readLock().unlock();
    rival.readLock().unlock();
    scene.say("locked at the end", List.of(rival.readLock().isLocked(), rival.writeLock().isLocked()));
  }

  // ---- multi-locks and fair locks

  static void aMultiLockTakesAllOrNone(Scene scene) throws Exception {
    List<RLock> parts = List.of(ours.getLock(scene.name + "/a"), ours.getLock(scene.name + "/b"),
        WRITE.apply(ours, scene.name + "/c"), READ.apply(ours, scene.name + "/d"),
        ours.getFairLock(scene.name + "/e"));
    RLock all = ours.getMultiLock(parts.toArray(RLock[]::new)), rival = theirs.getLock(scene.name + "/b");
    rival.lock(100, SECONDS);
    scene.say("while a part is taken", all.tryLock());
    scene.say("parts after the refusal", parts.stream().map(RLock::getHoldCount).toList());
    rival.unlock();
    scene.say("when it is free", all.tryLock());
    scene.say("parts", parts.stream().map(RLock::getHoldCount).toList());
    all.unlock();
    scene.say("with a lease time", all.tryLock(20, 100, SECONDS));
    scene.say("the rival", rival.tryLock());
    for (int i = 0; i < parts.size(); ++i) scene.sayTime("time of part " + i, parts.get(i).remainTimeToLive());
    all.unlock();
    scene.say("with a lease time below the wait", all.tryLock(50, 20, SECONDS));
    scene.sayTime("time of a part then", rival.remainTimeToLive());
    all.unlock();
    scene.say("locked at the end", parts.stream().map(RLock::isLocked).toList());
  }

  static void aFairLockKeepsTheOrder(Scene scene) throws Exception {
    RLock lock = ours.getFairLock(scene.name);
    List<Integer> order = new CopyOnWriteArrayList<>();
    List<Future<?>> waiters = new ArrayList<>();
    lock.lock(100, SECONDS);
    for (int i = 0; i < 5; ++i) {
      int place = i;
      RLock same = (i % 2 == 0 ? theirs : ours).getFairLock(scene.name);
      if (i == 2) scene.say("a waiter that gives up", new Actor().ask(() -> same.tryLock(300, MILLISECONDS)));
      waiters.add(new Actor().block(() -> {
        same.lock(100, SECONDS);
        order.add(place);
        same.unlock();
      }));
    }
    lock.unlock();
    for (Future<?> waiter : waiters) waiter.get(20, SECONDS);
    scene.say("order", order);
    scene.say("a try at the end", lock.tryLock(0, 100, SECONDS));
  }

  // ---- semaphores

  static void aSemaphoreCounts(Scene scene) throws Exception {
    RSemaphore semaphore = ours.getSemaphore(scene.name), same = theirs.getSemaphore(scene.name);
    scene.say("at first", List.of(semaphore.isExists(), semaphore.availablePermits(), semaphore.tryAcquire()));
    scene.say("drained at first", semaphore.drainPermits());
    scene.say("set", semaphore.trySetPermits(3));
    scene.say("set again", same.trySetPermits(5));
    scene.say("exists", same.isExists());
    scene.sayTime("time", same.remainTimeToLive());
    semaphore.acquire();
    scene.say("three of two", same.tryAcquire(3));
    scene.say("two of two", same.tryAcquire(2));
    scene.say("one of none", same.tryAcquire(200, MILLISECONDS));
    semaphore.addPermits(2);
    scene.say("after adding", same.availablePermits());
    semaphore.addPermits(-4);
    scene.say("after taking away", List.of(same.availablePermits(), same.tryAcquire()));
    same.release(3);
    same.release();
    scene.say("after four releases", semaphore.availablePermits());
    scene.say("drained", List.of(semaphore.drainPermits(), semaphore.availablePermits()));
    sayIfWoken(scene, () -> {}, () -> semaphore.release(2), () -> same.acquire(2));
    scene.say("deleted", List.of(semaphore.delete(), semaphore.isExists(), semaphore.delete()));
    semaphore.release(2);
    scene.say("after a release from nothing", semaphore.availablePermits());
  }

  static void permitsHaveIds(Scene scene) throws Exception {
    RPermitExpirableSemaphore semaphore = ours.getPermitExpirableSemaphore(scene.name);
    RPermitExpirableSemaphore same = theirs.getPermitExpirableSemaphore(scene.name);
    scene.say("available at first", semaphore.availablePermits());
    scene.say("a permit at first", semaphore.tryAcquire());
    scene.say("set", List.of(semaphore.trySetPermits(2), same.trySetPermits(5)));
    String first = semaphore.acquire(), second = same.acquire(100, SECONDS);
    scene.say("available", semaphore.availablePermits());
    scene.say("a third", semaphore.tryAcquire());
    scene.say("a third with a wait", semaphore.tryAcquire(200, MILLISECONDS));
    semaphore.addPermits(1);
    String third = semaphore.tryAcquire(0, 100, SECONDS);
    scene.say("a third after adding", third != null);
    semaphore.addPermits(-2);
    scene.say("available after taking away", semaphore.availablePermits());
    scene.say("released by another client", same.tryRelease(first));
    scene.say("released again", same.tryRelease(first));
    scene.sayFailure("release of an unknown id", () -> same.release("00112233445566778899aabbccddeeff"));
    same.release(second);
    scene.say("a permit at the new limit", semaphore.tryAcquire());
    semaphore.release(third);
    scene.say("available at the end", semaphore.availablePermits());
    String[] held = new String[1];
    sayIfWoken(scene, () -> held[0] = semaphore.acquire(100, SECONDS), () -> semaphore.release(held[0]),
        () -> same.release(same.acquire(100, SECONDS)));
    String last = semaphore.acquire();
    scene.say("deleted", List.of(semaphore.delete(), semaphore.isExists(), semaphore.tryRelease(last)));
    scene.say("set anew", List.of(semaphore.trySetPermits(2), semaphore.availablePermits()));
  }

  static void permitsExpire(Scene scene) throws Exception {
    RPermitExpirableSemaphore semaphore = ours.getPermitExpirableSemaphore(scene.name);
    semaphore.trySetPermits(2);
    String extended = semaphore.acquire(4, SECONDS);
    scene.say("extended", semaphore.updateLeaseTime(extended, 100, SECONDS));
    String expired = semaphore.acquire(4, SECONDS);
    String next = semaphore.tryAcquire(Scene.PATIENCE_S, 100, SECONDS);
    scene.say("the expired one is extended", semaphore.updateLeaseTime(expired, 100, SECONDS));
    scene.say("the expired one is released", semaphore.tryRelease(expired));
    scene.say("the extended one is released", semaphore.tryRelease(extended));
    scene.say("shortened", semaphore.updateLeaseTime(next, 100, MILLISECONDS));
    Scene.await("the shortened permit to end", () -> semaphore.availablePermits() == 2);
  }

  // ---- stories for the door alone

  // lockctl holds both/lockctl at the start, and lets go when the test acts.
  static void withLockctl() throws Exception {
    String name = "both", taken = name + "/lockctl";
    RLock lock = ours.getLock(taken);
    for (RLock each : List.of(lock, ours.getSpinLock(taken), READ.apply(ours, taken), WRITE.apply(ours, taken)))
      Scene.expect(!each.tryLock(), "a second holder beside lockctl");
    Scene.expect(lock.isLocked(), "lockctl's lock looks free");
    try {
      Scene.expect(!lock.forceUnlock(), "forceUnlock has freed lockctl's lock");
    } catch (RedisException refused) {
      Scene.expect(lock.isLocked(), "a refused forceUnlock has freed lockctl's lock");
    }
    ours.getLock(name + "/lock").lock();
    ours.getFairLock(name + "/fair").lock();
    READ.apply(ours, name + "/read").lock();
    WRITE.apply(ours, name + "/write").lock();
    ours.getPermitExpirableSemaphore(name + "/permits").trySetPermits(2);
    ours.getPermitExpirableSemaphore(name + "/permits").acquire();
    Future<?> waiter = new Actor().block(lock::lock);
    Scene.letTheTestAct();
    waiter.get();
  }

  // The user may take names below app/.
  static void limited() throws Exception {
    RLock lock = ours.getLock("app/limited");
    lock.lock();
    Future<?> waiter = new Actor().block(() -> {
      lock.lock();
      lock.unlock();
    });
    List<Scene.Step> forbidden = List.of(ours.getLock("other/a")::tryLock, ours.getLock("other/a")::isLocked,
        ours.getLock("other/a")::forceUnlock, READ.apply(ours, "other/a")::tryLock,
        () -> ours.getSemaphore("other/a").trySetPermits(1), ours.getPermitExpirableSemaphore("other/a")::tryAcquire);
    for (Scene.Step step : forbidden) {
      try {
        step.run();
        throw new AssertionError("step " + forbidden.indexOf(step) + " was allowed");
      } catch (RedisException refused) {
        Scene.expect(refused.toString().contains("NOPERM"), refused.toString());
      }
    }
    lock.unlock();
    waiter.get();
  }

  // The test kills the leader or cuts it off. The locks are taken all through one period of the watchdog, so that
  // some renewals meet the fault.
  static void keptByTheWatchdog() throws Exception {
    String name = "app/" + ProcessHandle.current().pid();
    List<RLock> locks = IntStream.range(0, 20)
        .mapToObj(i -> i % 2 == 0 ? ours.getLock(name + "/" + i) : READ.apply(ours, name + "/" + i)).toList();
    for (RLock lock : locks) {
      lock.lock();
      Thread.sleep(ours.getConfig().getLockWatchdogTimeout() / 3 / locks.size());
    }
    Future<?> waiter = new Actor().block(theirs.getLock(name + "/0")::lock);
    Scene.letTheTestAct();
    Scene.await("the new master", () -> {
      try {
        return theirs.getLock(name + "/probe").tryLock(0, 1, SECONDS);
      } catch (RedisException failure) {
        return false;
      }
    });
    outlastTheWatchdog(name);
    List<String> lost = locks.stream().filter(lock -> !lock.isHeldByCurrentThread()).map(RLock::getName).toList();
    Scene.expect(lost.isEmpty(), "lost: " + lost);
    if (waiter.isDone()) throw new AssertionError("the waiter has stopped waiting: " + waiter.get());
    locks.forEach(RLock::unlock);
    waiter.get();
  }
}
