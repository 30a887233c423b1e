package org.apache.curator.test;

import static java.util.stream.Collectors.joining;

import java.io.Closeable;
import java.io.File;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.apache.zookeeper.ZooKeeper;

// Stands before Curator's class of this name, and has the script run lockd. A server is known by its port, and keeps
// its data until it is closed.
public class TestingCluster implements Closeable {
  private final List<InstanceSpec> servers;

  public TestingCluster(int size) {
    this(Stream.generate(() -> serverAt(freePort())).limit(size).toArray(InstanceSpec[]::new));
  }

  public TestingCluster(InstanceSpec... servers) { this.servers = List.of(servers); }

  static int freePort() { return Integer.parseInt(Script.ask("free_port")); }

  // Curator would make a folder and look for ports if it were given none. These are never used.
  static InstanceSpec serverAt(int port) { return new InstanceSpec(new File("unused"), port, 1, 1, false, port); }

  public Collection<InstanceSpec> getInstances() { return servers; }

  public String getConnectString() {
    return servers.stream().map(each -> "127.0.0.1:" + each.getPort()).collect(joining(","));
  }

  public void start() { tell("start"); }

  public void stop() { tell("kill"); }

  public void close() { tell("remove"); }

  public boolean killServer(InstanceSpec server) {
    Script.ask("kill " + server.getPort());
    return true;
  }

  public InstanceSpec findConnectionInstance(ZooKeeper client) throws Exception {
    Method remoteAddress = ZooKeeper.class.getDeclaredMethod("testableRemoteSocketAddress");
    remoteAddress.setAccessible(true);
    int port = remoteAddress.invoke(client) instanceof InetSocketAddress address ? address.getPort() : 0;
    return servers.stream().filter(each -> each.getPort() == port).findAny().orElse(null);
  }

  private void tell(String verb) {
    Script.ask(verb + servers.stream().map(each -> " " + each.getPort()).collect(joining()));
  }
}
