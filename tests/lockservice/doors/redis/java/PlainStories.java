// Stories with Jedis, Lettuce, Spring's RedisLockRegistry and ShedLock, for java_clients_test:
// java PlainStories sentinel|cluster ENDPOINTS

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisClient;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.masterreplica.MasterReplica;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisSentinelPool;
import redis.clients.jedis.Transaction;
import redis.clients.jedis.params.SetParams;

public final class PlainStories {
  private static final Duration LONG = Duration.ofSeconds(100);
  private static String mode, endpoints;

  public static void main(String[] arguments) {
    mode = arguments[0];
    endpoints = arguments[1];
    Scene.tell(() -> {
      for (String library : List.of("jedis", "lettuce"))
        Scene.start(library, scene -> aPlainLock(scene, PlainClients.connect(library, mode, endpoints)));
      if (mode.equals("sentinel")) {
        Scene.start("jedis pool", PlainStories::aPoolReleasesInATransaction);
        Scene.start("lettuce with replicas", PlainStories::lettuceLooksForReplicas);
      }
      RedisConnectionFactory factory = connectSpring();
      Scene.start("registry", scene -> aRegistry(scene, factory));
      if (Boolean.getBoolean("pubSub")) Scene.start("pub-sub", scene -> aRegistryThatPublishes(scene, factory));
      Scene.start("shedlock", scene -> shedLock(scene, factory, new RedisLockProvider.Builder(factory)));
      Scene.start("shedlock safe",
          scene -> shedLock(scene, factory, new RedisLockProvider.Builder(factory).safeUpdate(true)));
    });
  }

  static void aPlainLock(Scene scene, PlainClients.Commands client) throws Exception {
    String key = scene.name;
    scene.say("take", client.take(key, "a", 50_000));
    scene.say("a rival takes", client.take(key, "b", 50_000));
    scene.say("value", client.get(key));
    scene.say("a rival extends", client.eval(PlainClients.EXTEND, key, "b", "200000"));
    scene.say("extend", client.eval(PlainClients.EXTEND, key, "a", "100000"));
    scene.sayTime("time", client.pttl(key));
    scene.say("a rival releases", client.eval(PlainClients.RELEASE, key, "b"));
    scene.say("release", client.eval(PlainClients.RELEASE, key, "a"));
    scene.sayTime("time of a free lock", client.pttl(key));
    scene.say("take for a moment", client.take(key, "a", 200));
    Scene.await("the lock to expire", () -> client.take(key, "b", 50_000) != null);
    scene.say("a late release", client.eval(PlainClients.RELEASE, key, "a"));
  }

  static void aPoolReleasesInATransaction(Scene scene) {
    JedisSentinelPool pool = new JedisSentinelPool(PlainClients.MASTER, Set.of(endpoints.split(",")));
    try (Jedis jedis = pool.getResource(); Jedis rival = pool.getResource()) {
      scene.say("take", jedis.set(scene.name, "a", new SetParams().nx().px(50_000)));
      jedis.watch(scene.name);
      scene.say("value", jedis.get(scene.name));
      Transaction release = jedis.multi();
      release.del(scene.name);
      scene.say("release", release.exec());
      jedis.set(scene.name, "a", new SetParams().nx().px(50_000));
      jedis.watch(scene.name);
      rival.eval(PlainClients.RELEASE, 1, scene.name, "a");
      rival.set(scene.name, "b", new SetParams().nx().px(50_000));
      Transaction late = jedis.multi();
      late.del(scene.name);
      scene.say("a late release", late.exec());
      scene.say("value afterwards", jedis.get(scene.name));
    }
  }

  static void lettuceLooksForReplicas(Scene scene) throws Exception {
    var connection =
        MasterReplica.connect(RedisClient.create(), StringCodec.UTF8, PlainClients.sentinelUri(endpoints));
    connection.setReadFrom(ReadFrom.UPSTREAM_PREFERRED);
    aPlainLock(scene, new PlainClients.OfLettuce(connection.sync()));
  }

  static RedisConnectionFactory connectSpring() {
    Set<String> hosts = Set.of(endpoints.split(","));
    LettuceConnectionFactory factory = mode.equals("cluster")
        ? new LettuceConnectionFactory(new RedisClusterConfiguration(hosts))
        : new LettuceConnectionFactory(new RedisSentinelConfiguration(PlainClients.MASTER, hosts));
    factory.afterPropertiesSet();
    return factory;
  }

  static void aRegistry(Scene scene, RedisConnectionFactory factory) throws Exception {
    RedisLockRegistry ours = new RedisLockRegistry(factory, scene.name, Duration.ofSeconds(50));
    RedisLockRegistry theirs = new RedisLockRegistry(factory, scene.name, LONG);
    StringRedisTemplate redis = new StringRedisTemplate(factory);
    Lock lock = ours.obtain("a"), rival = theirs.obtain("a");
    scene.say("two entries", List.of(lock.tryLock(), lock.tryLock()));
    scene.say("a rival waits", rival.tryLock(300, MILLISECONDS));
    ours.renewLock("a", LONG);
    scene.sayTime("time after a renewal", redis.getExpire(scene.name + ":a", MILLISECONDS));
    lock.unlock();
    scene.say("a rival after one unlock", rival.tryLock());
    Thread waiter = new Thread(() -> Scene.orExit(() -> {
      scene.say("a waiter", rival.tryLock(Scene.PATIENCE_S, SECONDS));
      rival.unlock();
    }));
    waiter.start();
    Scene.await("a waiter", () -> waiter.getState() == Thread.State.TIMED_WAITING);
    lock.unlock();
    waiter.join(20_000);
    scene.say("still waiting", waiter.isAlive());
    ours.obtain("a").lock(Duration.ofMillis(200));
    Scene.await("the lock to expire", rival::tryLock);
    scene.sayFailure("a late renewal", () -> ours.renewLock("a"));
    scene.sayFailure("a late unlock", lock::unlock);
    scene.sayFailure("the rival's unlock", rival::unlock);
  }

  static void aRegistryThatPublishes(Scene scene, RedisConnectionFactory factory) {
    RedisLockRegistry registry = new RedisLockRegistry(factory, scene.name, LONG);
    registry.setRedisLockType(RedisLockType.PUB_SUB_LOCK);
    scene.say("take", registry.obtain("a").tryLock());
    scene.sayFailure("unlock", registry.obtain("a")::unlock);
  }

  static void shedLock(Scene scene, RedisConnectionFactory factory, RedisLockProvider.Builder builder)
      throws Exception {
    LockProvider provider = builder.keyPrefix(scene.name).environment("test").build();
    StringRedisTemplate redis = new StringRedisTemplate(factory);
    Optional<SimpleLock> lock = provider.lock(job(Duration.ofSeconds(50), Duration.ZERO));
    scene.say("a rival", provider.lock(job(LONG, Duration.ZERO)).isPresent());
    lock = lock.orElseThrow().extend(LONG, Duration.ZERO);
    scene.sayTime("time after an extension", redis.getExpire(scene.name + ":test:job", MILLISECONDS));
    lock.orElseThrow().unlock();
    provider.lock(job(LONG, Duration.ofSeconds(30))).orElseThrow().unlock();
    scene.sayTime("time that is left of lockAtLeastFor", redis.getExpire(scene.name + ":test:job", MILLISECONDS));
    scene.say("a rival in that time", provider.lock(job(LONG, Duration.ZERO)).isPresent());
  }

  static LockConfiguration job(Duration atMost, Duration atLeast) {
    return new LockConfiguration(Instant.now(), "job", atMost, atLeast);
  }
}
