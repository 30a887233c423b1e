// Runs Curator's own tests for curator_suite_test.
//
//   java Suite PACKAGE...   prints the tests of these packages, as CLASS#METHOD
//   java Suite              runs the tests that the script gives it, until there are no more

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Arrays;
import java.util.List;
import org.apache.curator.test.Script;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

public final class Suite {
  public static void main(String[] packages) {
    if (packages.length > 0) {
      list(packages);
      return;
    }
    for (String test = Script.ask("next"); !test.isEmpty(); test = Script.ask("next")) {
      Script.ask("outcome " + outcomeOf(test).replace('\n', '\f'));
    }
    System.exit(0);  // Tests leave threads behind.
  }

  private static void list(String[] packages) {
    TestPlan plan = LauncherFactory.create().discover(
        request(Arrays.stream(packages).map(DiscoverySelectors::selectPackage).toList()));
    for (TestIdentifier each : plan.getDescendants(plan.getRoots().iterator().next())) {
      if (each.getSource().orElse(null) instanceof MethodSource method) {
        System.out.println(method.getClassName() + "#" + method.getMethodName());
      }
    }
  }

  private static String outcomeOf(String test) {
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create().execute(request(List.of(DiscoverySelectors.selectMethod(test))), listener);
    var summary = listener.getSummary();
    if (summary.getTotalFailureCount() == 0) return summary.getTestsSucceededCount() > 0 ? "passed" : "disabled";
    StringWriter traces = new StringWriter();
    summary.printFailuresTo(new PrintWriter(traces), 12);
    return traces.toString();
  }

  private static LauncherDiscoveryRequest request(List<? extends DiscoverySelector> selectors) {
    return LauncherDiscoveryRequestBuilder.request().selectors(selectors)
        .configurationParameter("junit.jupiter.execution.timeout.default", "240s").build();
  }
}
