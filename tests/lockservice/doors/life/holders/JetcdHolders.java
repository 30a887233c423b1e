// jetcd's lock and election. A client keeps its lease through all its turns, so that only a release frees the lock.

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.support.Observers;

public final class JetcdHolders {
  public static void main(String[] arguments) {
    Serve.run(arguments, (kind, addresses, name, owner) -> {
      Client client = Client.builder().endpoints(addresses.replaceAll("[^,]+", "http://$0").split(",")).build();
      long lease = client.getLeaseClient().grant(Serve.ttlMs / 1000).get().getID();
      client.getLeaseClient().keepAlive(lease, Observers.observer(answer -> {}));
      ByteSequence bytes = ByteSequence.from(name, UTF_8);
      return ttlMs ->
          kind.equals("lock") ? lock(client, bytes, lease) : campaign(client.getElectionClient(), bytes, lease);
    });
  }

  private static Serve.Hold lock(Client client, ByteSequence name, long lease) throws Exception {
    ByteSequence key = client.getLockClient().lock(name, lease).get().getKey();
    return new Serve.Hold(() -> client.getKVClient().get(key).get().getCount() == 1,
        Serve.done(() -> client.getLockClient().unlock(key).get()));
  }

  private static Serve.Hold campaign(Election election, ByteSequence name, long lease) throws Exception {
    LeaderKey key = election.campaign(name, lease, name).get().getLeader();
    return new Serve.Hold(
        Serve.done(() -> election.proclaim(key, name).get()), Serve.done(() -> election.resign(key).get()));
  }
}
