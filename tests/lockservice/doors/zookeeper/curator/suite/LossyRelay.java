package org.apache.curator.test;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Set;
import org.apache.zookeeper.ZooDefs.OpCode;

// Does before lockd what ChaosMonkeyCnxnFactory does inside ZooKeeper. The first create below /mylock takes effect,
// but its answer is lost. For a while after that, most requests only end their connection.
final class LossyRelay implements Closeable {
  private static final long OUTAGE_MS = 6000;
  private static final Set<Integer> CREATES = Set.of(OpCode.create, OpCode.create2);
  private static final Set<Integer> ALWAYS_SERVED = Set.of(OpCode.ping, OpCode.sync);

  private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private volatile long outageEndMs;

  private interface Work {
    void run() throws IOException;
  }

  static boolean isWanted() {
    return System.getProperty("zookeeper.serverCnxnFactory", "").endsWith(".ChaosMonkeyCnxnFactory");
  }

  LossyRelay(int serverPort) throws IOException {
    untilClosed(() -> {
      while (true) {
        Socket client = listener.accept();
        untilClosed(() -> relay(client, serverPort));
      }
    });
  }

  int port() { return listener.getLocalPort(); }

  public void close() throws IOException { listener.close(); }

  private void relay(Socket client, int serverPort) throws IOException {
    try (client; Socket server = new Socket(listener.getInetAddress(), serverPort)) {
      DataInputStream requests = new DataInputStream(client.getInputStream());
      server.getOutputStream().write(nextFrame(requests));  // the handshake
      untilClosed(() -> {
        try (client) {
          server.getInputStream().transferTo(client.getOutputStream());
        }
      });
      while (true) {
        byte[] request = nextFrame(requests);
        int op = ByteBuffer.wrap(request).getInt(8);
        if (System.currentTimeMillis() < outageEndMs && !ALWAYS_SERVED.contains(op)) return;
        if (outageEndMs == 0 && CREATES.contains(op) && new String(request, ISO_8859_1).contains("/mylock/")) {
          outageEndMs = System.currentTimeMillis() + OUTAGE_MS;
          client.close();
        }
        server.getOutputStream().write(request);
      }
    }
  }

  // With its length before it.
  private static byte[] nextFrame(DataInputStream in) throws IOException {
    int size = in.readInt();
    return ByteBuffer.allocate(Integer.BYTES + size).putInt(size).put(in.readNBytes(size)).array();
  }

  private static void untilClosed(Work work) {
    new Thread(() -> {
      try {
        work.run();
      } catch (IOException closed) {
        // That is how each of them ends.
      }
    }).start();
  }
}
