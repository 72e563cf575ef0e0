package io.blipmq.server.metrics;

import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Reports the problems of a cluster to {@code explain} and the console. Any thread. */
record ClusterCheck(Supplier<ClusterView> view) implements Check {
  @Override
  public String name() {
    return "cluster";
  }

  @Override
  public void run(Consumer<Finding> found) {
    for (ClusterView.Problem problem : view.get().problems()) {
      String[] parts = problem.text().split("; ", 2);
      String remedy = parts.length < 2 ? "" : parts[1];
      found.accept(
          new Finding(
              problem.code(),
              Severity.WARNING,
              problem.title(),
              parts[0].replaceFirst("^the ", "The ") + ".",
              remedy.isEmpty()
                  ? ""
                  : remedy.substring(0, 1).toUpperCase(Locale.ROOT) + remedy.substring(1) + "."));
    }
  }
}
