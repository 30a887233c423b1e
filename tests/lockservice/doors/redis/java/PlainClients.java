// Jedis and Lettuce, with the settings that they ship, behind the commands of a plain lock.

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.sync.RedisClusterCommands;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.params.SetParams;

final class PlainClients {
  static final String MASTER = "mymaster";
  static final String RELEASE =
      "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";
  static final String EXTEND =
      "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) else return 0 end";

  interface Commands {
    String take(String key, String value, long milliseconds);

    String get(String key);

    long pttl(String key);

    long eval(String script, String key, String... arguments);
  }

  record OfJedis(UnifiedJedis jedis) implements Commands {
    public String take(String key, String value, long milliseconds) {
      return jedis.set(key, value, new SetParams().nx().px(milliseconds));
    }

    public String get(String key) { return jedis.get(key); }

    public long pttl(String key) { return jedis.pttl(key); }

    public long eval(String script, String key, String... arguments) {
      return (Long) jedis.eval(script, List.of(key), List.of(arguments));
    }
  }

  record OfLettuce(RedisClusterCommands<String, String> lettuce) implements Commands {
    public String take(String key, String value, long milliseconds) {
      return lettuce.set(key, value, new SetArgs().nx().px(milliseconds));
    }

    public String get(String key) { return lettuce.get(key); }

    public long pttl(String key) { return lettuce.pttl(key); }

    public long eval(String script, String key, String... arguments) {
      return lettuce.<Long>eval(script, ScriptOutputType.INTEGER, new String[] {key}, arguments);
    }
  }

  // `mode` is sentinel or cluster.
  static Commands connect(String library, String mode, String endpoints) {
    return switch (library + " " + mode) {
      case "jedis sentinel" ->
          new OfJedis(RedisSentinelClient.builder().masterName(MASTER).sentinels(hostsOf(endpoints)).build());
      case "jedis cluster" -> new OfJedis(redis.clients.jedis.RedisClusterClient.create(hostsOf(endpoints)));
      case "lettuce sentinel" -> new OfLettuce(RedisClient.create(sentinelUri(endpoints)).connect().sync());
      case "lettuce cluster" -> new OfLettuce(RedisClusterClient.create(
          hostsOf(endpoints).stream().map(host -> RedisURI.create("redis://" + host)).toList()).connect().sync());
      default -> throw new IllegalArgumentException(library + " " + mode);
    };
  }

  static RedisURI sentinelUri(String endpoints) {
    return RedisURI.create("redis-sentinel://" + endpoints + "#" + MASTER);
  }

  static Set<HostAndPort> hostsOf(String endpoints) {
    return new LinkedHashSet<>(Arrays.stream(endpoints.split(",")).map(HostAndPort::from).toList());
  }
}
