// Jedis, Lettuce, Spring's RedisLockRegistry and ShedLock, through Sentinel.

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettucePoolingClientConfiguration;
import org.springframework.integration.redis.util.RedisLockRegistry;

public final class PlainHolders {
  public static void main(String[] arguments) {
    Serve.run(arguments, (library, addresses, name, owner) -> switch (library) {
      case "spring" -> registry(pooled(addresses), name);
      case "shedlock" -> shedLock(new RedisLockProvider.Builder(pooled(addresses)).build(), name);
      case "shedlock-safe" -> shedLock(new RedisLockProvider.Builder(pooled(addresses)).safeUpdate(true).build(), name);
      default -> plain(PlainClients.connect(library, "sentinel", addresses), name);
    });
  }

  // Each command takes the next of three connections, as in a busy program.
  private static RedisConnectionFactory pooled(String sentinels) {
    var pooling = LettucePoolingClientConfiguration.defaultConfiguration();
    pooling.getPoolConfig().setLifo(false);
    var factory = new LettuceConnectionFactory(
        new RedisSentinelConfiguration(PlainClients.MASTER, Set.of(sentinels.split(","))), pooling);
    factory.setShareNativeConnection(false);
    factory.afterPropertiesSet();
    try (var one = factory.getConnection(); var two = factory.getConnection(); var three = factory.getConnection()) {
      Set.of(one, two, three).forEach(connection -> connection.ping());
    }
    return factory;
  }

  private static Serve.Taker plain(PlainClients.Commands client, String name) {
    return ttlMs -> {
      String value = UUID.randomUUID().toString();
      if (client.take(name, value, ttlMs) == null) return null;
      return new Serve.Hold(() -> client.eval(PlainClients.EXTEND, name, value, "" + ttlMs) == 1,
          () -> client.eval(PlainClients.RELEASE, name, value) == 1);
    };
  }

  private static Serve.Taker registry(RedisConnectionFactory factory, String name) {
    RedisLockRegistry registry = new RedisLockRegistry(factory, "registry", Duration.ofMillis(Serve.ttlMs));
    Lock lock = registry.obtain(name);
    Serve.Hold hold = new Serve.Hold(Serve.done(() -> registry.renewLock(name)), Serve.done(lock::unlock));
    return ttlMs -> lock.tryLock() ? hold : null;
  }

  private static Serve.Taker shedLock(LockProvider provider, String name) {
    Duration ttl = Duration.ofMillis(Serve.ttlMs);
    AtomicReference<SimpleLock> lock = new AtomicReference<>();
    Serve.Hold hold = new Serve.Hold(Serve.done(() -> lock.set(lock.get().extend(ttl, Duration.ZERO).orElseThrow())),
        Serve.done(() -> lock.get().unlock()));
    return ttlMs -> {
      Optional<SimpleLock> taken = provider.lock(new LockConfiguration(Instant.now(), name, ttl, Duration.ZERO));
      taken.ifPresent(lock::set);
      return taken.isPresent() ? hold : null;
    };
  }
}
