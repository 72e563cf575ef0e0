package io.blipmq.core.explain;

import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.MessageLog;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Checks whether the journal accepts messages and can read the stored ones. */
record LogCheck(EngineView engine) implements Check {
  /** Matches a semicolon outside parentheses. */
  private static final Pattern BEFORE_REMEDY = Pattern.compile("; (?![^()]*\\))");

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
    String[] parts = BEFORE_REMEDY.split(health.reason(), 2);
    String remedy = parts.length > 1 ? sentence(parts[1]) : "";
    return new Finding(code, severity, title, sentence(parts[0]) + holder(), remedy);
  }

  /** Names the largest backlog, unless all of them are only a small part of the journal. */
  private String holder() {
    List<LogNeeds.Pin> pins = engine.services().pins().get();
    long pinnedBytes =
        pins.stream()
            .collect(
                Collectors.toMap(
                    pin -> List.of(pin.segment(), pin.topic(), pin.isDelayed()),
                    LogNeeds.Pin::topicBytes,
                    Math::max))
            .values()
            .stream()
            .reduce(0L, Long::sum);
    long storedBytes = engine.services().log().map(log -> log.stats().storedBytes()).orElse(0L);
    String heaviest = pinnedBytes < storedBytes / 4 ? "" : engine.needs().heaviest(pins);
    return heaviest.isEmpty() ? "" : " " + sentence(heaviest);
  }

  private static String sentence(String text) {
    return text.isEmpty()
        ? ""
        : text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1) + ".";
  }
}
