package org.apache.curator.test;

import java.io.PrintStream;
import java.util.Scanner;

// The way to curator_suite_test, which answers each line with a line.
public final class Script {
  private static final PrintStream QUESTIONS = System.out;
  private static final Scanner ANSWERS = new Scanner(System.in);

  static {
    System.setOut(System.err);  // Tests print too.
  }

  public static synchronized String ask(String question) {
    QUESTIONS.println(question);
    return ANSWERS.nextLine();
  }
}
