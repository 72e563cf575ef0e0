package io.blipmq.core.explain;

import io.blipmq.core.port.MessageLog;
import java.util.Locale;
import java.util.function.Consumer;

/** Checks whether the journal accepts messages and can read the stored ones. */
record LogCheck(EngineView engine) implements Check {
  @Override
  public String name() {
    return "journal";
  }

  @Override
  public void run(Consumer<Finding> found) {
    MessageLog.Health health =
        engine.services().log().map(MessageLog::health).orElse(MessageLog.Health.OK);
    if (!health.healthy()) {
      found.accept(
          finding(
              "journal-refuses", Severity.ERROR, "The journal is not accepting messages", health));
    } else if (!health.reason().isEmpty()) {
      found.accept(
          finding("journal-degraded", Severity.WARNING, "The journal needs attention", health));
    }
  }

  /** Builds a finding from the health's reason, which has the form {@code problem; remedy}. */
  private Finding finding(String code, Severity severity, String title, MessageLog.Health health) {
    String[] parts = health.reason().split("; ", 2);
    String remedy = parts.length > 1 ? sentence(parts[1]) : "";
    return new Finding(code, severity, title, sentence(parts[0]) + holder(), remedy);
  }

  private String holder() {
    String heaviest = engine.needs().heaviest(engine.services().pins().get());
    return heaviest.isEmpty() ? "" : " " + sentence(heaviest);
  }

  private static String sentence(String text) {
    return text.isEmpty()
        ? ""
        : text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1) + ".";
  }
}
