package io.blipmq.mutations;

import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.pitest.classpath.CodeSource;
import org.pitest.coverage.CoverageDatabase;
import org.pitest.coverage.TestInfo;
import org.pitest.mutationtest.build.DefaultTestPrioritiser;
import org.pitest.mutationtest.build.TestPrioritiser;
import org.pitest.mutationtest.build.TestPrioritiserFactory;

/**
 * Bounds the cost of a survivor, which would otherwise run most of the engine's tests. Of the tests
 * that reach a mutation, it takes the quickest until the budget is spent, and the simulations.
 */
public final class TestBudget implements TestPrioritiserFactory {
  @Override
  public String description() {
    return "Limits the time of each mutation's tests";
  }

  @Override
  public TestPrioritiser makeTestPrioritiser(
      Properties properties, CodeSource code, CoverageDatabase coverage) {
    long millis = 1_000 * Long.parseLong(properties.getProperty("seconds"));
    var quickestFirst = new DefaultTestPrioritiser(coverage);
    return mutation -> within(millis, quickestFirst.assignTests(mutation));
  }

  private static List<TestInfo> within(long millis, List<TestInfo> tests) {
    List<TestInfo> chosen = new ArrayList<>();
    long spent = 0;
    for (TestInfo test : tests) {
      if (spent < millis || test.getName().contains("SimulationTest")) {
        chosen.add(test);
        spent += test.getTime();
      }
    }
    return chosen;
  }
}
