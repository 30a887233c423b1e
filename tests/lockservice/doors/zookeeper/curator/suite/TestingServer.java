package org.apache.curator.test;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;

// Stands before Curator's class of this name: a cluster of one lockd.
public class TestingServer implements Closeable {
  private final InstanceSpec server;
  private final TestingCluster cluster;
  private final LossyRelay relay;  // null for most tests

  public TestingServer() throws IOException { this(TestingCluster.freePort()); }

  public TestingServer(int port) throws IOException { this(port, true); }

  public TestingServer(int port, File formerData) throws IOException { this(port); }

  public TestingServer(int port, boolean starts) throws IOException {
    server = TestingCluster.serverAt(port > 0 ? port : TestingCluster.freePort());
    cluster = new TestingCluster(server);
    relay = LossyRelay.isWanted() ? new LossyRelay(getPort()) : null;
    if (starts) start();
  }

  public int getPort() { return server.getPort(); }

  public File getTempDirectory() { return server.getDataDirectory(); }

  public String getConnectString() { return "127.0.0.1:" + (relay != null ? relay.port() : getPort()); }

  public void start() { cluster.start(); }

  public void stop() { cluster.stop(); }

  public void restart() {
    stop();
    start();
  }

  public void close() throws IOException {
    cluster.close();
    if (relay != null) relay.close();
  }
}
