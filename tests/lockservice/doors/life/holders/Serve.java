// Answers the commands of driving.py. Each client has a thread of its own, since Java's locks belong to threads.

import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

final class Serve {
  record Hold(Callable<Boolean> extend, Callable<Boolean> release) {}

  interface Taker {
    // Returns null if the lock is busy.
    Hold take(int ttlMs) throws Exception;
  }

  interface Adapter {
    Taker open(String library, String addresses, String name, String owner) throws Exception;
  }

  interface Step {
    void run() throws Exception;
  }

  static int ttlMs;

  private final Executor thread = Executors.newSingleThreadExecutor();
  private Taker taker;
  private Hold held;

  static void run(String[] arguments, Adapter adapter) {
    System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", System.getenv().getOrDefault("JAVA_LOG", "off"));
    ttlMs = 1000 * Integer.parseInt(arguments[0]);
    Map<String, Serve> clients = new HashMap<>();
    for (Scanner input = new Scanner(System.in); input.hasNextLine();) {
      String[] words = input.nextLine().split(" ");
      Serve client = clients.computeIfAbsent(words[0], number -> new Serve());
      client.thread.execute(() -> System.out.println(words[0] + " " + client.answer(adapter, words)));
    }
  }

  // For a call that fails only by throwing.
  static Callable<Boolean> done(Step step) {
    return () -> {
      step.run();
      return true;
    };
  }

  private String answer(Adapter adapter, String[] words) {
    try {
      boolean isDone = switch (words[1]) {
        case "open" -> (taker = adapter.open(words[2], words[3], words[4], words[5])) != null;
        case "take" -> (held = taker.take(1000 * Integer.parseInt(words[2]))) != null;
        case "extend" -> held.extend.call();
        case "release" -> held.release.call();
        default -> throw new IllegalArgumentException(words[1]);
      };
      return isDone ? "yes" : "no";
    } catch (Throwable failure) {
      while (failure.getCause() != null) failure = failure.getCause();
      return failure.toString().replaceAll("\\s+", " ");
    }
  }
}
