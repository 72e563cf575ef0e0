package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.internal.Printable;
import io.blipmq.api.internal.ShellCommand;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.connectors.group.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Collectors;

/**
 * Reports the groups that a bridge has left behind on one broker, because their patterns are not
 * configured any more. They keep every message until an operator deletes them. Any thread.
 *
 * @param remote whether the broker is the remote one
 */
record UnusedGroups(BlipMQ broker, String group, boolean remote, Warnings warnings) {
  private static final Duration CHECK = Duration.ofSeconds(5);

  /** Keeps the warning up to date in the background, until the groups are gone or the end comes. */
  void watch(List<String> formerPatterns, Future<?> end) {
    List<String> patterns = new ArrayList<>(formerPatterns);
    Supervisor.startDuty(
        "blipmq-bridge-groups",
        () -> {
          while (!patterns.isEmpty() && !end.isDone()) {
            try {
              patterns.removeIf(this::isGone);
              warnings.set(remote ? "remote-group-unused" : "group-unused", text(patterns));
            } catch (BlipException e) {
              // The broker is unreachable; the next check tries again.
            }
            Waits.atMost(CHECK, end);
          }
        });
  }

  private String text(List<String> patterns) {
    if (patterns.isEmpty()) {
      return "";
    }
    String commands =
        patterns.stream()
            .map(one -> ShellCommand.of("blipmq unsub").argument(one).option("--group", group))
            .map(ShellCommand::toString)
            .collect(Collectors.joining("; "));
    return "The group "
        + group
        + " of "
        + Printable.of(String.join(", ", patterns))
        + " is left from an earlier configuration, and fills the journal of "
        + (remote ? "the other broker" : "this broker")
        + ". Restore the pattern, or delete the group there with its backlog: "
        + commands;
  }

  private boolean isGone(String pattern) {
    try {
      var ignored = broker.topics().groupSettings(pattern, group);
      return false;
    } catch (BlipException.SubscriptionNotFound
        | BlipException.TopicNotFound
        | BlipException.NotPermitted
        | BlipException.InvalidRequest e) {
      // Also if the key may not see the group any more, or the broker refuses the pattern.
      return true;
    }
  }
}
