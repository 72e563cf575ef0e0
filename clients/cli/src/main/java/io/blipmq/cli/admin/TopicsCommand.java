package io.blipmq.cli.admin;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.TopicStats;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code blipmq topics}: lists the topics; its subcommands create, change and delete them. */
@Command(
    sortOptions = false,
    name = "topics",
    synopsisSubcommandLabel = "[list|create|alter|purge|delete]",
    description = "Lists, creates, changes, purges and deletes topics.",
    footer = {
      "",
      "Messages and bytes are what is stored now, published is the total so far, and",
      "lag is that of the slowest group. For full statistics, use `blipmq stats",
      "<topic>`, or --json, which prints one object per line.",
      "",
      "Examples:",
      "  blipmq topics",
      "  blipmq topics --json | jq -r .topic",
      "  blipmq topics create orders --partitions 4 --retain-age 7d"
    })
public final class TopicsCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  public TopicsCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    List<TopicStats> topics;
    try (BlipMQ broker = blipmq.connect(Blipmq.SHORT)) {
      topics = broker.topics().list();
    }
    var report = new StatsReport(blipmq.shell());
    if (blipmq.json()) {
      report.topicsAsJson(topics);
    } else if (!topics.isEmpty()) {
      report.topics(topics);
    } else if (blipmq.talkative()) {
      blipmq.shell().err().println("no topics yet; publish a message to create one");
    }
    return ExitCode.OK;
  }
}
