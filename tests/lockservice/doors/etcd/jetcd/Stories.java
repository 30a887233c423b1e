// Stories with jetcd, for jetcd_test: java Stories ENDPOINTS STORY

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.election.NoLeaderException;
import io.etcd.jetcd.election.NotLeaderException;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;

public final class Stories {
  private static final long TTL_S = 1800;
  private static Client client;

  public static void main(String[] arguments) {
    try {
      client = Client.builder().endpoints(
          Arrays.stream(arguments[0].split(",")).map(each -> "http://" + each).toArray(String[]::new)).build();
      Stories.class.getDeclaredMethod(arguments[1]).invoke(null);
      System.out.println("done");
      System.exit(0);
    } catch (Exception failure) {
      failure.printStackTrace();
      System.exit(1);  // The client's threads would keep the program alive.
    }
  }

  static void lock() throws Exception {
    long mine = grant(TTL_S);
    long theirs = grant(TTL_S);
    LockResponse held = take("one", mine).get();
    expect("one/" + Long.toHexString(mine), text(held.getKey()));
    CompletableFuture<LockResponse> waiter = take("one", theirs);
    expect(held.getKey(), take("one", mine).get().getKey());
    expect(mine, client.getKVClient().get(held.getKey()).get().getKvs().get(0).getLease());
    expect(false, waiter.isDone());
    client.getLockClient().unlock(held.getKey()).get();
    expect(true, waiter.get().getHeader().getRevision() > held.getHeader().getRevision());
    CompletableFuture<LockResponse> again = take("one", mine);
    client.getLeaseClient().revoke(theirs).get();
    expect(held.getKey(), again.get().getKey());
    expect(true, failureOf(take("other", theirs)).getMessage().contains("requested lease not found"));
  }

  static void election() throws Exception {
    Election election = client.getElectionClient();
    ByteSequence office = bytes("office");
    expect(NoLeaderException.class, failureOf(election.leader(office)).getClass());
    LeaderKey first = election.campaign(office, grant(TTL_S), bytes("one")).get().getLeader();
    BlockingQueue<String> seen = new LinkedBlockingQueue<>();
    election.observe(office, new Election.Listener() {
      public void onNext(LeaderResponse leader) { seen.add(text(leader.getKv().getValue())); }
      public void onError(Throwable error) { seen.add(error.toString()); }
      public void onCompleted() { seen.add("the end of the stream"); }
    });
    expect("one", seen.take());
    var second = election.campaign(office, grant(TTL_S), bytes("two"));
    election.proclaim(first, bytes("one again")).get();
    expect("one again", seen.take());
    var leader = election.leader(office).get().getKv();
    expect(List.of(first.getKey(), first.getRevision(), first.getLease(), bytes("one again")),
        List.of(leader.getKey(), leader.getCreateRevision(), leader.getLease(), leader.getValue()));
    expect(false, second.isDone());
    election.resign(first).get();
    expect(office, second.get().getLeader().getName());
    expect("two", seen.take());
    expect(NotLeaderException.class, failureOf(election.proclaim(first, bytes("late"))).getClass());
  }

  // The lease that is kept alive is the older one, so without renewals it would end first.
  static void lease() throws Exception {
    BlockingQueue<String> events = watch("lease/");
    long kept = grant(5);
    BlockingQueue<LeaseKeepAliveResponse> renewals = new LinkedBlockingQueue<>();
    client.getLeaseClient().keepAlive(kept, Observers.observer(renewals::add));
    expect(5L, renewals.take().getTTL());
    long left = grant(6);
    client.getKVClient().put(bytes("lease/kept"), bytes("1"), PutOption.builder().withLeaseId(kept).build()).get();
    client.getKVClient().put(bytes("lease/left"), bytes("2"), PutOption.builder().withLeaseId(left).build()).get();
    expect(List.of("PUT lease/kept", "PUT lease/left", "DELETE lease/left"),
        List.of(events.take(), events.take(), events.take()));
    var life = client.getLeaseClient().timeToLive(kept, LeaseOption.builder().withAttachedKeys().build()).get();
    expect(List.of(bytes("lease/kept")), life.getKeys());
    client.getLeaseClient().revoke(kept).get();
    expect("DELETE lease/kept", events.take());
  }

  static void fenced() throws Exception {
    letTheTestAct("fenced " + take("fenced", grant(TTL_S)).get().getHeader().getRevision());
  }

  static void failover() throws Exception {
    long mine = grant(TTL_S);
    long theirs = grant(TTL_S);
    ByteSequence key = take("kept", mine).get().getKey();
    BlockingQueue<String> events = watch("news/");
    client.getKVClient().put(bytes("news/before"), bytes("1")).get();
    expect("PUT news/before", events.take());
    CompletableFuture<LockResponse> waiter = take("kept", theirs);
    letTheTestAct("");
    repeated(() -> client.getKVClient().put(bytes("news/after"), bytes("2")));
    expect("PUT news/after", events.take());
    expect(TTL_S, repeated(() -> client.getLeaseClient().keepAliveOnce(mine)).getTTL());
    expect(false, waiter.isDone() && !waiter.isCompletedExceptionally());
    repeated(() -> client.getLockClient().unlock(key));
    expect("kept/" + Long.toHexString(theirs), text(repeated(() -> take("kept", theirs)).getKey()));
  }

  private static long grant(long ttlS) throws Exception {
    return client.getLeaseClient().grant(ttlS).get().getID();
  }

  private static CompletableFuture<LockResponse> take(String name, long lease) {
    return client.getLockClient().lock(bytes(name), lease);
  }

  // The events of all later writes under the prefix, each as its type and key.
  private static BlockingQueue<String> watch(String prefix) throws Exception {
    BlockingQueue<String> events = new LinkedBlockingQueue<>();
    long next = client.getKVClient().get(bytes(prefix)).get().getHeader().getRevision() + 1;
    client.getWatchClient().watch(bytes(prefix), WatchOption.builder().isPrefix(true).withRevision(next).build(),
        answer -> answer.getEvents().forEach(
            event -> events.add(event.getEventType() + " " + text(event.getKeyValue().getKey()))));
    return events;
  }

  // A call may fail while the client or a server still counts on the dead leader.
  private static <T> T repeated(Callable<CompletableFuture<T>> call) throws Exception {
    while (true) {
      try {
        return call.call().get();
      } catch (ExecutionException failure) {
        System.err.println("repeating a call after " + failure.getCause());
        Thread.sleep(200);
      }
    }
  }

  private static Throwable failureOf(CompletableFuture<?> call) throws InterruptedException {
    try {
      throw new AssertionError("expected a failure, but got " + call.get());
    } catch (ExecutionException failure) {
      return failure.getCause();
    }
  }

  private static void letTheTestAct(String words) throws Exception {
    System.out.println("ready " + words);
    System.in.read();
  }

  private static void expect(Object expected, Object actual) {
    if (!expected.equals(actual)) throw new AssertionError("expected " + expected + ", but got " + actual);
  }

  private static ByteSequence bytes(String text) { return ByteSequence.from(text, UTF_8); }

  private static String text(ByteSequence bytes) { return bytes.toString(UTF_8); }
}
