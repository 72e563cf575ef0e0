package io.blipmq.cli;

import io.blipmq.api.BlipMQ;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code blipmq stats}: the figures of the broker or of one topic. */
@Command(
    sortOptions = false,
    name = "stats",
    description = "Shows statistics of the broker, or of a topic and its groups.",
    footer = {
      "",
      "Counters start at 0 when the broker starts. Lag is the number of messages that a",
      "group has not settled, including those in flight.",
      "",
      "Examples:",
      "  blipmq stats",
      "  blipmq stats orders",
      "  blipmq stats orders --json | jq '.subscriptions[] | {group, lag}'"
    })
final class StatsCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Parameters(index = "0", arity = "0..1", paramLabel = "<topic>", description = "The topic.")
  private @Nullable String topic;

  StatsCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    var report = new StatsReport(blipmq.shell());
    try (BlipMQ broker = blipmq.connect(Blipmq.SHORT)) {
      if (topic != null) {
        report.topic(broker.topics().describe(topic), blipmq.json());
      } else {
        report.broker(broker.stats(), blipmq.json());
        if (!blipmq.json()) {
          report.groups(broker.topics().list());
        }
      }
    }
    return ExitCode.OK;
  }
}
