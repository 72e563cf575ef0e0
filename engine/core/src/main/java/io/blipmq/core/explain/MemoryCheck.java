package io.blipmq.core.explain;

import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.function.Consumer;

/** Checks whether there is memory for more messages and more state. */
record MemoryCheck(EngineView engine) implements Check {
  private static final String REMEDY =
      "Consume the backlog, delete unused groups, or raise memory_limit_bytes.";

  @Override
  public String name() {
    return "memory";
  }

  @Override
  public void run(Consumer<Finding> found) {
    new StateCheck(engine).run(found);
    MemoryBudget budget = engine.services().budget();
    long used = budget.usedBytes();
    long limit = budget.limitBytes();
    boolean refuses = budget.refusesMessages(engine.services().nanos());
    if (!refuses && used <= limit - limit / 10) {
      return;
    }
    String why = new MemoryExplainer(engine).summary();
    if (refuses) {
      found.accept(
          new Finding(
              "memory-full",
              Severity.ERROR,
              "Memory is full, and publishers are refused",
              why,
              REMEDY));
    } else {
      String title =
          used > limit ? "Memory is short, and new topics may be refused" : "Memory is short";
      found.accept(new Finding("memory-short", Severity.WARNING, title, why, REMEDY));
    }
  }
}
