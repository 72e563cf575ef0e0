package io.blipmq.cli.admin;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.spi.TopicPatch;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** {@code blipmq topics alter}: changes a topic's options. */
@Command(
    sortOptions = false,
    name = "alter",
    description = "Changes a topic's options.",
    footer = {
      "",
      "Lowering the retention or the TTL immediately deletes the messages beyond the",
      "new limit. Use --dry-run to count them first.",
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

  @Mixin private RemovalOptions removal = new RemovalOptions();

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
      TopicOptions wanted = patch.over(broker.topics().describe(topic).options());
      if (removal.isGiven() && removal.report(blipmq, preview(wanted), "topic " + topic)) {
        return ExitCode.OK;
      }
      TopicFlags.change(broker, topic, changes);
      ((TopicPatch.Target) broker.topics()).patch(topic, patch);
      options = broker.topics().describe(topic).options();
    }
    TopicOptionsReport.done(blipmq, topic, "altered", options, changes);
    return ExitCode.OK;
  }

  /** Counts the messages that these options would delete; fails if they exceed the bound. */
  private JsonNode preview(TopicOptions options) throws IOException {
    String body = new JsonWriter().beginObject().options(options).endObject().toString();
    String path = removal.bounded(HttpApi.path("topics", topic, "preview"));
    return blipmq.api().post(path, JsonMapper.shared().readTree(body));
  }
}
