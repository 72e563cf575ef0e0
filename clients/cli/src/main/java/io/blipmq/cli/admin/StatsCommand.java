package io.blipmq.cli.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicStats;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code blipmq stats}: shows the statistics of the broker or of one topic. */
@Command(
    sortOptions = false,
    name = "stats",
    description = "Shows statistics for the broker, or for a topic and its groups.",
    footer = {
      "",
      "Counters start at 0 when the broker starts. Lag is the number of messages that a",
      "group has not settled, including those in flight. A terminal omits most",
      "figures that are 0.",
      "",
      "Examples:",
      "  blipmq stats",
      "  blipmq stats orders",
      "  blipmq stats orders --json | jq '.subscriptions[] | {group, lag}'"
    })
public final class StatsCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Parameters(index = "0", arity = "0..1", paramLabel = "<topic>", description = "The topic.")
  private @Nullable String topic;

  public StatsCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    var report = new StatsReport(blipmq.shell());
    try (BlipMQ broker = blipmq.connect(Blipmq.SHORT)) {
      if (topic != null) {
        TopicStats stats = broker.topics().describe(topic);
        report.topic(stats, settings(broker, stats), blipmq.json());
      } else {
        report.broker(broker.stats(), blipmq.json());
        if (!blipmq.json()) {
          report.groups(broker.topics().list());
        }
      }
    }
    return ExitCode.OK;
  }

  private static Map<SubscriptionStats, GroupSettings> settings(BlipMQ broker, TopicStats topic) {
    Map<SubscriptionStats, GroupSettings> settings = new HashMap<>();
    for (SubscriptionStats one : topic.subscriptions()) {
      try {
        if (StatsReport.isGroup(one) && !one.pattern().isEmpty()) {
          settings.put(one, broker.topics().groupSettings(one.pattern(), one.name()));
        }
      } catch (BlipException e) {
        // The group is gone, or the key may not see it. Omit its settings.
      }
    }
    return settings;
  }
}
