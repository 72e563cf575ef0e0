package io.blipmq.cli.admin;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.spi.TopicPatch;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code blipmq topics alter}: changes a topic's options. */
@Command(
    sortOptions = false,
    name = "alter",
    description = "Changes a topic's options.",
    footer = {
      "",
      "Lowering the retention immediately deletes the messages beyond the new limit.",
      "Subscriptions that have consumers keep their capacity and overflow policy.",
      "",
      "Examples:",
      "  blipmq topics alter orders --retain-age 1d",
      "  blipmq topics alter orders --retain-age 0 --retain-messages 1000000",
      "  blipmq topics alter prices --overflow default"
    })
public final class TopicAlterCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Parameters(index = "0", paramLabel = "<topic>", description = "The topic.")
  private String topic = "";

  @Mixin private TopicFlags settings = new TopicFlags();

  @Spec
  @SuppressWarnings("NullAway.Init") // picocli sets it before it calls the command
  private CommandSpec spec;

  public TopicAlterCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    if (settings.isEmpty()) {
      throw new ParameterException(
          spec.commandLine(),
          "nothing to change; specify at least one option, such as --retain-age");
    }
    TopicOptions options;
    TopicSettings changes = settings.settings();
    try (BlipMQ broker = blipmq.connect(Blipmq.SHORT)) {
      TopicPatch patch = settings.patch();
      // This refuses a wrong option before any setting has changed.
      options = patch.over(broker.topics().describe(topic).options());
      TopicFlags.change(broker, topic, changes);
      if (broker.topics() instanceof TopicPatch.Target target && target.patch(topic, patch)) {
        options = broker.topics().describe(topic).options();
      } else {
        broker.topics().alter(topic, options);
      }
    }
    TopicOptionsReport.done(blipmq, topic, "altered", options, changes);
    return ExitCode.OK;
  }
}
