// Stories with Curator, for curator_test: java Stories ENDPOINTS STORY
//
// A story consists of scenes, which run side by side. Each has a middle, where it waits for the others. The test acts
// when all are there.

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.RetryLoop;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.atomic.PromotedToLock;
import org.apache.curator.framework.recipes.barriers.DistributedBarrier;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.CuratorCacheListener;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.Participant;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.locks.Lease;
import org.apache.curator.framework.recipes.locks.Revoker;
import org.apache.curator.framework.recipes.shared.SharedCount;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.retry.RetryNTimes;

public final class Stories {
  private static final int SESSION_MS = 600_000;
  private static final int TURNS = 10;
  private static final Map<String, Scene> SCENES = new LinkedHashMap<>();
  private static final String RUN = "/" + ProcessHandle.current().pid();
  private static String endpoints;
  private static CyclicBarrier middle;

  private interface Scene {
    void play(String path) throws Exception;
  }

  public static void main(String[] arguments) {
    Clients.orExit(() -> {
      endpoints = arguments[0];
      Stories.class.getDeclaredMethod(arguments[1]).invoke(null);
      middle = new CyclicBarrier(SCENES.size(), () -> Clients.orExit(Stories::letTheTestAct));
      List<Future<?>> scenes = new ArrayList<>();
      SCENES.forEach((name, scene) -> scenes.add(beside(name, () -> scene.play(RUN + "/" + name))));
      for (Future<?> scene : scenes) scene.get();
      System.out.println("done");
      System.exit(0);
    });
  }

  static void recipes() {
    for (Recipe recipe : EnumSet.complementOf(EnumSet.of(Recipe.READ_LOCK))) {
      SCENES.put(recipe + "-queue", path -> waitersGetTheLockInOrder(recipe, path));
      SCENES.put(recipe + "-busy", path -> contendersTakeTurns(recipe, path));
    }
    SCENES.put("mutex", Stories::aMutexIsReentrantAndRevocable);
    SCENES.put("readers", Stories::readersShareAndAWriterWaitsForAll);
    SCENES.put("downgrade", Stories::aDowngradeKeepsWritersOut);
    SCENES.put("semaphore", Stories::aSemaphoreHasSoManyLeases);
    SCENES.put("latch", Stories::aLatchListsItsParticipants);
    SCENES.put("barrier", Stories::aBarrierHoldsUntilItIsRemoved);
    SCENES.put("double-barrier", Stories::allEnterAndLeaveADoubleBarrierTogether);
    SCENES.put("count", Stories::aSharedCountRefusesAStaleVersion);
    SCENES.put("atomic", Stories::anAtomicLongLosesNoIncrement);
    SCENES.put("cache", Stories::aCacheFollowsATree);
  }

  static void withLockctl() {
    for (Recipe recipe : EnumSet.complementOf(EnumSet.of(Recipe.SEMAPHORE_MUTEX))) {
      SCENES.put(recipe.name(), path -> aRecipeAndLockctlWaitForEachOther(recipe, path));
    }
    SCENES.put("downgrade", Stories::aDowngradeKeepsLockctlOut);
    SCENES.put("semaphore", Stories::aSemaphoreDoesNotKeepLockctlOut);
  }

  // ---- at ZooKeeper and at the door -------------------------------------------------------------

  static void waitersGetTheLockInOrder(Recipe recipe, String path) throws Exception {
    Contender first = new Contender(recipe, path).holding();
    Contender second = new Contender(recipe, path).queued();
    Contender third = new Contender(recipe, path).queued();
    middle.await();
    second.expectToWait();
    first.release();
    second.holding();
    third.expectToWait();
    second.client.close();
    third.holding().release();
  }

  // They do not stop for the middle.
  static void contendersTakeTurns(Recipe recipe, String path) throws Exception {
    AtomicInteger holders = new AtomicInteger();
    AtomicBoolean isOver = new AtomicBoolean();
    List<AtomicInteger> turns = List.of(new AtomicInteger(), new AtomicInteger(), new AtomicInteger());
    List<Future<?>> contenders = turns.stream().<Future<?>>map(own -> beside(path, () -> {
      Recipe.Lock lock = recipe.at(connect(), path);
      while (!isOver.get()) {
        lock.take().run();
        expect(1, holders.incrementAndGet());
        Thread.sleep(20);
        holders.decrementAndGet();
        lock.release().run();
        own.incrementAndGet();
      }
    })).toList();
    Callable<Boolean> allHaveHadTurns = () -> turns.stream().allMatch(own -> own.get() >= TURNS);
    await(allHaveHadTurns);
    middle.await();
    turns.forEach(own -> own.set(0));
    await(allHaveHadTurns);
    isOver.set(true);
    for (Future<?> contender : contenders) contender.get();
  }

  static void aMutexIsReentrantAndRevocable(String path) throws Exception {
    CuratorFramework rival = connect();
    InterProcessMutex mine = new InterProcessMutex(connect(), path);
    InterProcessMutex theirs = new InterProcessMutex(rival, path);
    AtomicBoolean isAskedFor = new AtomicBoolean();
    mine.makeRevocable(ignored -> isAskedFor.set(true));
    mine.acquire();
    mine.acquire();
    middle.await();
    mine.release();
    expect(false, theirs.acquire(0, MILLISECONDS));
    List<String> nodes = List.copyOf(theirs.getParticipantNodes());
    expect(true, nodes.size() == 1 && nodes.get(0).endsWith("-lock-0000000000"));
    Revoker.attemptRevoke(rival, nodes.get(0));
    await(isAskedFor::get);
    mine.release();
    expect(true, theirs.acquire(0, MILLISECONDS));
  }

  static void readersShareAndAWriterWaitsForAll(String path) throws Exception {
    Contender first = new Contender(Recipe.READ_LOCK, path).holding();
    Contender second = new Contender(Recipe.READ_LOCK, path).holding();
    Contender writer = new Contender(Recipe.WRITE_LOCK, path).queued();
    Contender late = new Contender(Recipe.READ_LOCK, path).queued();
    middle.await();
    second.release();
    writer.expectToWait();
    first.release();
    writer.holding();
    late.expectToWait();
    writer.release();
    late.holding().release();
  }

  static void aDowngradeKeepsWritersOut(String path) throws Exception {
    InterProcessReadWriteLock lock = new InterProcessReadWriteLock(connect(), path);
    lock.writeLock().acquire();
    Contender reader = new Contender(Recipe.READ_LOCK, path).queued();
    Contender writer = new Contender(Recipe.WRITE_LOCK, path).queued();
    lock.readLock().acquire();
    middle.await();
    reader.expectToWait();
    lock.writeLock().release();
    reader.holding().release();
    writer.expectToWait();
    lock.readLock().release();
    writer.holding().release();
  }

  static void aSemaphoreHasSoManyLeases(String path) throws Exception {
    InterProcessSemaphoreV2 mine = new InterProcessSemaphoreV2(connect(), path, 3);
    InterProcessSemaphoreV2 theirs = new InterProcessSemaphoreV2(connect(), path, 3);
    List<Lease> leases = List.copyOf(mine.acquire(2));
    theirs.acquire();
    expect(true, theirs.acquire(100, MILLISECONDS) == null);
    await(() -> theirs.getParticipantNodes().size() == 3);
    Future<?> waiter = beside(path, theirs::acquire);
    await(() -> theirs.getParticipantNodes().size() == 4);
    middle.await();
    expect(4, theirs.getParticipantNodes().size());
    expect(false, waiter.isDone());
    leases.get(0).close();
    waiter.get();
    expect(3, theirs.getParticipantNodes().size());
  }

  static void aLatchListsItsParticipants(String path) throws Exception {
    LeaderLatch first = new LeaderLatch(connect(), path, "first");
    LeaderLatch second = new LeaderLatch(connect(), path, "second");
    first.start();
    first.await();
    second.start();
    await(() -> second.getParticipants().size() == 2);
    middle.await();
    first.await();  // it is no leader while it is SUSPENDED
    expect(List.of(new Participant("first", true), new Participant("second", false)),
        List.copyOf(second.getParticipants()));
    expect(false, second.hasLeadership());
    first.close();
    second.await();
    expect(new Participant("second", true), second.getLeader());
  }

  static void aBarrierHoldsUntilItIsRemoved(String path) throws Exception {
    DistributedBarrier mine = new DistributedBarrier(connect(), path);
    DistributedBarrier theirs = new DistributedBarrier(connect(), path);
    mine.setBarrier();
    Future<?> waiter = beside(path, theirs::waitOnBarrier);
    middle.await();
    expect(false, mine.waitOnBarrier(100, MILLISECONDS));
    expect(false, waiter.isDone());
    mine.removeBarrier();
    waiter.get();
  }

  // The middle comes when all are inside: Curator's enter() takes any event for its signal, also a lost connection.
  static void allEnterAndLeaveADoubleBarrierTogether(String path) throws Exception {
    CuratorFramework client = connect();
    DistributedDoubleBarrier last = new DistributedDoubleBarrier(client, path, 3);
    List<DistributedDoubleBarrier> others =
        List.of(new DistributedDoubleBarrier(connect(), path, 3), new DistributedDoubleBarrier(connect(), path, 3));
    List<Future<?>> entering = others.stream().<Future<?>>map(each -> beside(path, each::enter)).toList();
    await(() -> client.checkExists().forPath(path) != null && client.getChildren().forPath(path).size() == 2);
    expect(false, entering.stream().anyMatch(Future::isDone));
    last.enter();
    for (Future<?> each : entering) each.get();
    middle.await();
    List<Future<?>> leaving = others.stream().<Future<?>>map(each -> beside(path, each::leave)).toList();
    await(() -> client.getChildren().forPath(path).size() < 4);  // three members and "ready"
    expect(false, leaving.stream().anyMatch(Future::isDone));
    last.leave();
    for (Future<?> each : leaving) each.get();
  }

  static void aSharedCountRefusesAStaleVersion(String path) throws Exception {
    SharedCount mine = new SharedCount(connect(), path, 7);
    SharedCount theirs = new SharedCount(connect(), path, 0);
    mine.start();
    theirs.start();
    var stale = theirs.getVersionedValue();
    expect(List.of(7, 0), List.of(stale.getValue(), stale.getVersion()));
    middle.await();
    mine.setCount(8);
    await(() -> theirs.getCount() == 8);
    expect(false, theirs.trySetCount(stale, 9));
    expect(true, theirs.trySetCount(theirs.getVersionedValue(), 10));
    await(() -> mine.getCount() == 10);
    expect(2, mine.getVersionedValue().getVersion());
  }

  // No increment is under way in the middle, since Curator repeats one whose answer was lost.
  static void anAtomicLongLosesNoIncrement(String path) throws Exception {
    PromotedToLock promotion =
        PromotedToLock.builder().lockPath(path + "-lock").retryPolicy(new RetryForever(1)).build();
    List<DistributedAtomicLong> counters = List.of(
        new DistributedAtomicLong(connect(), path, new RetryForever(1)),
        new DistributedAtomicLong(connect(), path, new RetryNTimes(0, 0), promotion),
        new DistributedAtomicLong(connect(), path, new RetryNTimes(0, 0), promotion));
    Clients.Step incrementAll = () -> {
      for (Future<?> each : counters.stream().map(counter -> beside(path, () -> {
        for (int turn = 0; turn < TURNS; turn++) expect(true, counter.increment().succeeded());
      })).toList()) each.get();
    };
    DistributedAtomicLong counter = counters.get(0);
    expect(true, counter.initialize(0L));
    expect(false, counter.initialize(1L));
    incrementAll.run();
    middle.await();
    incrementAll.run();
    expect(6L * TURNS, counter.add(0L).postValue());
    expect(false, counter.compareAndSet(0L, 1L).succeeded());
    expect(true, counter.compareAndSet(6L * TURNS, 1L).succeeded());
  }

  static void aCacheFollowsATree(String path) throws Exception {
    CuratorFramework writer = connect();
    writer.create().creatingParentsIfNeeded().forPath(path + "/a", "1".getBytes());
    BlockingQueue<String> seen = new LinkedBlockingQueue<>();
    CuratorCache cache = CuratorCache.build(connect(), path);
    cache.listenable().addListener(CuratorCacheListener.builder().forAll((type, before, after) -> {
      var node = after != null ? after : before;
      seen.add(type + " " + node.getPath().substring(path.length()) + "=" + new String(node.getData()));
    }).forInitialized(() -> seen.add("initialized")).build());
    cache.start();
    expect(List.of("NODE_CREATED =", "NODE_CREATED /a=1", "initialized"),
        List.of(seen.take(), seen.take(), seen.take()));
    middle.await();
    writer.setData().forPath(path + "/a", "2".getBytes());
    expect("NODE_CHANGED /a=2", seen.take());
    writer.create().forPath(path + "/a/b", "3".getBytes());
    expect("NODE_CREATED /a/b=3", seen.take());
    writer.delete().forPath(path + "/a/b");
    expect("NODE_DELETED /a/b=3", seen.take());
    expect(2, cache.size());
  }

  // ---- only at the door -------------------------------------------------------------------------

  static void aRecipeAndLockctlWaitForEachOther(Recipe recipe, String path) throws Exception {
    Lockctl before = new Lockctl(path);
    long tokenBefore = before.token();
    Contender contender = new Contender(recipe, path).queued();
    Lockctl after = new Lockctl(path);
    await(() -> Lockctl.waiters(path) == 2);
    middle.await();
    contender.expectToWait();
    before.finish();
    long token = contender.holding().token();
    expect("VALID", Lockctl.ask("check", path, Long.toString(token)).split("\\s")[0]);
    expect(1, Lockctl.waiters(path));
    contender.release();
    expect(true, tokenBefore < token && token < after.token());
    expect(false, Lockctl.ask("check", path, Long.toString(token)).startsWith("VALID"));
    after.finish();
  }

  static void aDowngradeKeepsLockctlOut(String path) throws Exception {
    CuratorFramework client = connect();
    InterProcessReadWriteLock lock = new InterProcessReadWriteLock(client, path);
    lock.writeLock().acquire();
    long token = tokenOf(client, path);
    Lockctl waiter = new Lockctl(path);
    await(() -> Lockctl.waiters(path) == 1);
    lock.readLock().acquire();
    lock.writeLock().release();
    middle.await();
    expect(1, Lockctl.waiters(path));
    expect(token, tokenOf(client, path));
    lock.readLock().release();
    expect(true, waiter.token() > token);
    waiter.finish();
  }

  static void aSemaphoreDoesNotKeepLockctlOut(String path) throws Exception {
    new Contender(Recipe.SEMAPHORE_MUTEX, path).holding();
    middle.await();
    expect("inside\n", Lockctl.ask("run", "--nonblock", path, "--", "echo", "inside"));
  }

  // ---- the players ------------------------------------------------------------------------------

  // A client that begins to take a lock at once, on a thread of its own.
  private static final class Contender {
    final CuratorFramework client = connect();
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final String path;
    private final Recipe.Lock lock;
    private final Future<?> taking;

    Contender(Recipe recipe, String path) throws Exception {
      this.path = path;
      lock = recipe.at(client, path);
      taking = thread.submit(() -> Clients.orExit(lock.take()));
    }

    Contender holding() throws Exception {
      taking.get();
      return this;
    }

    Contender queued() throws Exception {
      await(() -> !nodesOf(client, path).isEmpty());
      return this;
    }

    // The pause only gives a fault the time to show.
    void expectToWait() throws Exception {
      client.checkExists().forPath(path);
      Thread.sleep(200);
      expect(false, taking.isDone());
    }

    long token() throws Exception { return tokenOf(client, path); }

    void release() throws Exception { thread.submit(() -> Clients.orExit(lock.release())).get(); }
  }

  // A `lockctl run` that holds the lock until it is finished. The test names the program and its servers.
  private static final class Lockctl {
    private final Process process;

    Lockctl(String name) throws IOException {
      process = start("run", "--ttl", "600", name, "-c", "echo $LOCK_TOKEN; cat");
    }

    // Waits for the grant.
    long token() throws IOException { return Long.parseLong(process.inputReader().readLine()); }

    void finish() throws Exception {
      process.getOutputStream().close();
      expect(0, process.waitFor());
    }

    static int waiters(String name) throws IOException {
      return Integer.parseInt(ask("-o", "json", "get", name).replaceAll("(?s).*\"waiting\": ?(\\d+).*", "$1"));
    }

    static String ask(String... words) throws IOException {
      return new String(start(words).getInputStream().readAllBytes());
    }

    private static Process start(String... words) throws IOException {
      List<String> command = new ArrayList<>(
          List.of(System.getProperty("lockctl"), "--endpoints", System.getProperty("lockctl.endpoints")));
      command.addAll(List.of(words));
      return new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
    }
  }

  private static List<String> nodesOf(CuratorFramework client, String path) throws Exception {
    var connection = client.getZookeeperClient();
    return RetryLoop.callWithRetry(connection, () -> connection.getZooKeeper().getEphemerals(path))
        .stream().filter(node -> node.startsWith(path + "/")).toList();
  }

  private static long tokenOf(CuratorFramework client, String path) throws Exception {
    List<String> nodes = nodesOf(client, path);
    expect(1, nodes.size());
    return client.checkExists().forPath(nodes.get(0)).getCzxid();
  }

  private static CuratorFramework connect() throws InterruptedException {
    return Clients.connect(endpoints, SESSION_MS);
  }

  private static Future<?> beside(String name, Clients.Step step) {
    return Executors.newSingleThreadExecutor(work -> new Thread(work, name)).submit(() -> Clients.orExit(step));
  }

  private static void letTheTestAct() throws IOException {
    System.out.println("ready");
    System.in.read();
  }

  // The test has the time limit.
  private static void await(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) Thread.sleep(20);
  }

  private static void expect(Object expected, Object actual) {
    if (!expected.equals(actual)) throw new AssertionError("expected " + expected + ", but got " + actual);
  }
}
