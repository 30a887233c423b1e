// One scene of a story. The scenes of a story run side by side, and each has names of its own.
// A scene prints its answers as "SCENE: QUESTION = ANSWER". The test compares those of Redis and of the door.
// A scene that throws or hangs gives an answer whose question begins with FAILED.

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;

public final class Scene {
  static final int PATIENCE_S = 60;
  private static final List<Thread> STARTED = new ArrayList<>();

  interface Step {
    void run() throws Exception;
  }

  interface Script {
    void play(Scene scene) throws Exception;
  }

  final String name;
  private final String title;

  private Scene(String title) {
    this.title = title;
    this.name = "app/" + ProcessHandle.current().pid() + "/" + title.replace(' ', '-');
  }

  static void start(String title, Script script) {
    Scene scene = new Scene(title);
    Thread thread = new Thread(() -> {
      try {
        script.play(scene);
      } catch (Exception | AssertionError failure) {
        failure.printStackTrace();
        scene.say("FAILED", failure.getClass().getSimpleName());
      }
    }, title);
    STARTED.add(thread);
    thread.start();
  }

  // Ends the program when the scenes that `story` starts are over.
  static void tell(Step story) {
    orExit(() -> {
      story.run();
      long deadline = System.nanoTime() + SECONDS.toNanos(PATIENCE_S);
      for (Thread scene : STARTED) {
        NANOSECONDS.timedJoin(scene, deadline - System.nanoTime());
        if (scene.isAlive()) new Scene(scene.getName()).say("FAILED in", Arrays.toString(scene.getStackTrace()));
      }
      System.out.println("done");
      Runtime.getRuntime().halt(0);
    });
  }

  static void orExit(Step step) {
    try {
      step.run();
    } catch (Throwable failure) {
      System.err.println("in " + Thread.currentThread().getName() + ":");
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  void say(String question, Object answer) { System.out.println(title + ": " + question + " = " + answer); }

  void sayFailure(String question, Step step) {
    try {
      step.run();
      say(question, "no exception");
    } catch (Exception failure) {
      Throwable cause = failure;
      while (cause.getCause() != null) cause = cause.getCause();
      say(question, cause.getClass().getSimpleName());
    }
  }

  // In tens of seconds, so that neither a slow machine nor the door's margin shows.
  void sayTime(String question, long milliseconds) {
    say(question, milliseconds < 0 ? milliseconds : "up to " + (milliseconds + 9999) / 10_000 * 10 + " s");
  }

  static void await(String what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + SECONDS.toNanos(PATIENCE_S);
    while (!condition.call()) {
      if (System.nanoTime() > deadline) throw new TimeoutException("waited in vain for " + what);
      Thread.sleep(20);
    }
  }

  static void expect(boolean holds, String what) {
    if (!holds) throw new AssertionError(what);
  }

  // The test's part, as playing.py has it.
  static void letTheTestAct(Object... words) throws Exception {
    StringBuilder line = new StringBuilder("ready");
    for (Object word : words) line.append(' ').append(word);
    System.out.println(line);
    System.in.read();
  }
}
