// For failover.py: java PlainWorkers jedis|lettuce SENTINELS PREFIX COPY

import java.util.UUID;

public record PlainWorkers(PlainClients.Commands client, String value) implements Workers.Locks {
  public static void main(String[] arguments) {
    Scene.orExit(() -> {
      PlainClients.Commands client = PlainClients.connect(arguments[0], "sentinel", arguments[1]);
      Workers.start(arguments[2], arguments[3], () -> new PlainWorkers(client, UUID.randomUUID().toString()));
    });
  }

  // Lettuce sends a command again after a broken connection, so a try can be refused its own lock.
  public boolean take(String name) { return client.take(name, value, Workers.TTL_MS) != null || holds(name); }

  public boolean holds(String name) { return value.equals(client.get(name)); }

  public void release(String name) { client.eval(PlainClients.RELEASE, name, value); }
}
