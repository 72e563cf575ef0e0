package io.blipmq.cli.admin;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code blipmq topics create}: creates a topic. */
@Command(
    sortOptions = false,
    name = "create",
    description = "Creates a topic, unless it already exists with the same options.",
    footer = {
      "",
      "Without a retention limit, a topic keeps the messages that its groups have not",
      "read, plus some history for future groups. With a limit, it keeps that much and",
      "no more, even if some messages are unread.",
      "",
      "A pattern makes one topic that stores the messages of all matching names.",
      "",
      "Examples:",
      "  blipmq topics create 'orders/#' --retain-age 30d",
      "  blipmq topics create orders --partitions 4 --retain-age 7d",
      "  blipmq topics create events --retain-messages 100000 --when-full block",
      "  blipmq topics create prices --ttl 5s --capacity 1000 --overflow drop_oldest"
    })
public final class TopicCreateCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Parameters(
      index = "0",
      paramLabel = "<topic>",
      description = "The topic, such as a/b/c, or a pattern, such as a/#.")
  private String topic = "";

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description = "Number of partitions. It cannot be changed later. Default: 1.")
  private int partitions = 1;

  @Mixin private TopicFlags settings = new TopicFlags();

  public TopicCreateCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    TopicOptions options =
        settings.patch().over(TopicOptions.defaults().withPartitions(partitions));
    TopicSettings changes = settings.settings();
    try (BlipMQ broker = blipmq.connect(Blipmq.SHORT)) {
      broker.topics().create(topic, options);
      TopicFlags.change(broker, topic, changes);
    }
    TopicOptionsReport.done(blipmq, topic, "created", options, changes);
    return ExitCode.OK;
  }
}
