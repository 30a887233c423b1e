// Redisson's clients, with the timeouts and retries that it ships, unless the property `patient` is set. The
// properties `user`, `password` and `trust` (a key store with the password "public") are for servers with TLS and
// an access file.

import java.io.File;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.BaseConfig;
import org.redisson.config.Config;
import org.redisson.config.ReadMode;

final class Redissons {
  // `mode` is sentinel, cluster or single. A single server is the first of `endpoints`.
  static RedissonClient connect(String mode, String endpoints, long watchdogMs) throws Exception {
    String trust = System.getProperty("trust");
    String[] addresses = endpoints.replaceAll("[^,]+", trust == null ? "redis://$0" : "rediss://$0").split(",");
    Config config = new Config().setLockWatchdogTimeout(watchdogMs).setNettyThreads(4);
    BaseConfig<?> servers = switch (mode) {
      case "sentinel" -> config.useSentinelServers().setMasterName("mymaster").addSentinelAddress(addresses);
      case "cluster" -> config.useClusterServers().addNodeAddress(addresses);
      case "single" -> config.useSingleServer().setAddress(addresses[0]);
      default -> throw new IllegalArgumentException(mode);
    };
    if (Boolean.getBoolean("readsAtMaster")) config.useSentinelServers().setReadMode(ReadMode.MASTER);
    // On a busy machine it would send a `lock` again, which counts twice.
    if (Boolean.getBoolean("patient")) {
      int patienceMs = 1000 * Scene.PATIENCE_S;
      servers.setConnectTimeout(patienceMs);
      servers.setTimeout(Integer.getInteger("timeout", patienceMs));
      servers.setRetryAttempts(Scene.PATIENCE_S);
    }
    if (trust != null) {
      servers.setSslTruststore(new File(trust).toURI().toURL());
      servers.setSslTruststorePassword("public");
      servers.setUsername(System.getProperty("user"));
      servers.setPassword(System.getProperty("password"));
      // The pools keep their first size, so that no renewal waits for a burst of handshakes.
      if (mode.equals("sentinel"))
        config.useSentinelServers().setMasterConnectionPoolSize(24).setSlaveConnectionPoolSize(24);
    }
    return Redisson.create(config);
  }
}
