package io.blipmq.server;

import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.Broker;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Report;
import io.blipmq.core.explain.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Revises the engine's reports on the groups of connectors. Any thread.
 *
 * <p>The engine sees only a consumer that is absent or holds its messages, and advises restarting
 * it or deleting its group. The connector knows why it waits.
 */
record ConnectorReports(Broker broker, Supplier<List<Owner>> owners)
    implements UnaryOperator<Report> {
  /** The findings in which the engine judges a group by its consumers alone. */
  private static final Set<String> GUESSES =
      Set.of("group-without-consumers", "group-busy", "group-not-asking", "group-moving");

  private static final String MESSAGE_WAITS = "message-waits";

  /** The findings of a connector that hold up its messages. */
  private static final Set<String> OBSTACLES =
      Set.of("webhook-fails", "webhook-paused", "bridge-disconnected", "bridge-topic-full");

  /**
   * A connector and its current findings.
   *
   * @param label its kind and name, such as {@code bridge shop-7}
   * @param patterns the patterns that its group reads
   */
  record Owner(String label, String group, List<String> patterns, List<Finding> findings) {
    boolean owns(Finding finding) {
      String topic = finding.topic();
      boolean message = finding.code().equals(MESSAGE_WAITS);
      return (message || finding.code().startsWith("group-"))
          && finding.group().equals(group)
          && patterns.stream()
              .anyMatch(one -> message ? TopicName.matches(one, topic) : one.equals(topic));
    }

    boolean isHeldUp() {
      return findings.stream().map(Finding::code).anyMatch(OBSTACLES::contains);
    }
  }

  @Override
  public Report apply(Report report) {
    List<Finding> all = new ArrayList<>(report.findings());
    for (Owner owner : owners.get()) {
      for (int i = 0; i < all.size(); i++) {
        Finding found = all.get(i);
        if (owner.owns(found)) {
          all.set(i, revise(found, owner));
          for (Finding own : owner.findings()) {
            if (all.stream().noneMatch(other -> isSame(own, other))) {
              all.add(own.about(found.topic(), found.group()));
            }
          }
        }
      }
    }
    all.sort(Comparator.comparing(Finding::severity));
    return new Report(all, report.more(), report.checked());
  }

  private static boolean isSame(Finding one, Finding other) {
    return one.code().equals(other.code()) && one.title().equals(other.title());
  }

  private Finding revise(Finding found, Owner owner) {
    String remedy =
        "The %s sends waiting messages as soon as the other side accepts them."
            .formatted(owner.label());
    boolean guess = GUESSES.contains(found.code());
    if (guess && owner.isHeldUp()) {
      long lag = broker.lag(found.topic(), found.group());
      return new Finding(
              "group-waiting-for-connector",
              Severity.INFO,
              "Group \"%s\" of \"%s\" is waiting for the %s"
                  .formatted(found.group(), found.topic(), owner.label()),
              Plural.subject(lag, "message", "is", "are") + " waiting.",
              remedy)
          .about(found.topic(), found.group());
    }
    if (guess || (found.code().equals(MESSAGE_WAITS) && !isPaused(found))) {
      return new Finding(found.code(), found.severity(), found.title(), found.why(), remedy)
          .about(found.topic(), found.group());
    }
    return found;
  }

  /** Returns whether an operator has paused the group, which the engine's remedy undoes. */
  private boolean isPaused(Finding found) {
    return broker.explainer().group(found.topic(), found.group()).findings().stream()
        .anyMatch(one -> one.code().equals("group-paused"));
  }
}
