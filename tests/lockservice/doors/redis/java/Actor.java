// A thread that does what it is told. Redisson's locks belong to threads.

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;

final class Actor {
  private final ExecutorService executor = Executors.newSingleThreadExecutor();
  private final Thread thread;

  Actor() throws Exception { thread = ask(Thread::currentThread); }

  <T> T ask(Callable<T> question) throws Exception {
    return executor.submit(question).get(Scene.PATIENCE_S, SECONDS);
  }

  void run(Scene.Step step) throws Exception { start(step).get(Scene.PATIENCE_S, SECONDS); }

  // Returns when Redisson has been refused, has subscribed, and waits for a message.
  Future<?> block(Scene.Step step) throws Exception {
    Future<?> done = start(step);
    Scene.await("a waiter", () -> {
      if (done.isDone()) throw new AssertionError("it did not wait: " + done.get());
      return Arrays.stream(thread.getStackTrace())
          .anyMatch(frame -> frame.getClassName().equals(Semaphore.class.getName()));
    });
    return done;
  }

  private Future<?> start(Scene.Step step) {
    return executor.submit(() -> {
      step.run();
      return null;
    });
  }
}
