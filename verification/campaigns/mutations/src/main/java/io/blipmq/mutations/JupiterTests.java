package io.blipmq.mutations;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectUniqueId;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.pitest.classinfo.ClassByteArraySource;
import org.pitest.help.PitHelpError;
import org.pitest.testapi.Configuration;
import org.pitest.testapi.Description;
import org.pitest.testapi.ResultCollector;
import org.pitest.testapi.TestGroupConfig;
import org.pitest.testapi.TestPluginFactory;
import org.pitest.testapi.TestSuiteFinder;
import org.pitest.testapi.TestUnit;
import org.pitest.testapi.TestUnitFinder;

/**
 * Gives PIT the test methods of JUnit. PIT's own plugin finds tests by running them, again in every
 * JVM that it starts, which takes several times as long as a sample's mutations.
 */
public final class JupiterTests implements TestPluginFactory {
  /** Whether this is PIT's first run, whose failing tests it leaves out without naming them. */
  private static final boolean UNMUTATED =
      System.getProperty("sun.java.command", "").contains("CoverageMinion");

  @Override
  public String name() {
    return "jupiter";
  }

  @Override
  public String description() {
    return "Finds JUnit's tests without running them";
  }

  @Override
  public Configuration createTestFrameworkConfiguration(
      TestGroupConfig groups,
      ClassByteArraySource source,
      Collection<String> excludedRunners,
      Collection<String> includedMethods) {
    return new Discovery(LauncherFactory.create());
  }

  private record Discovery(Launcher launcher) implements Configuration {
    @Override
    public TestUnitFinder testUnitFinder() {
      // A nested class is found with its outer class.
      return (type, _) -> type.getEnclosingClass() == null ? methodsOf(type) : List.of();
    }

    private List<TestUnit> methodsOf(Class<?> type) {
      var tags = TagFilter.excludeTags("campaign", "exhaustive");
      TestPlan plan =
          launcher.discover(request().selectors(selectClass(type)).filters(tags).build());
      return plan.getRoots().stream()
          .flatMap(root -> plan.getDescendants(root).stream())
          .filter(test -> test.getSource().filter(MethodSource.class::isInstance).isPresent())
          .<TestUnit>map(
              test -> new TestMethod(launcher, new Description(test.getUniqueId(), type)))
          .toList();
    }

    @Override
    public TestSuiteFinder testSuiteFinder() {
      return _ -> List.of();
    }

    @Override
    public Optional<PitHelpError> verifyEnvironment() {
      return Optional.empty();
    }
  }

  private record TestMethod(Launcher launcher, Description description) implements TestUnit {
    @Override
    public Description getDescription() {
      return description;
    }

    @Override
    public void execute(ResultCollector results) {
      var listener = new SummaryGeneratingListener();
      results.notifyStart(description);
      launcher.execute(
          request().selectors(selectUniqueId(description.getName())).build(), listener);
      var failures = listener.getSummary().getFailures();
      if (failures.isEmpty()) {
        results.notifyEnd(description);
      } else {
        if (UNMUTATED) {
          System.err.println("fails without a mutation: " + description.getName());
        }
        results.notifyEnd(description, failures.getFirst().getException());
      }
    }
  }
}
