package io.blipmq.cli.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.internal.Plural;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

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
      "Use --dry-run to see which automatic topics it would take over.",
      "",
      "Examples:",
      "  blipmq topics create 'orders/#' --retain-age 30d",
      "  blipmq topics create orders --partitions 4 --retain-age 7d",
      "  blipmq topics create events --retain-messages 100000 --when-full block",
      "  blipmq topics create prices --ttl 5s --capacity 1000 --overflow drop_oldest"
    })
public final class TopicCreateCommand implements Callable<Integer> {
  private static final int NAMES_SHOWN = 3;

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

  @Option(names = "--dry-run", description = "Only show which topics a pattern would take over.")
  private boolean dryRun;

  public TopicCreateCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    TopicOptions options =
        settings.patch().over(TopicOptions.defaults().withPartitions(partitions));
    TopicSettings changes = settings.settings();
    if (dryRun) {
      JsonNode preview = preview(options);
      blipmq.found(preview, true, takeover(preview, "would take"));
      return ExitCode.OK;
    }
    try (BlipMQ broker = blipmq.connect(Blipmq.SHORT)) {
      // A busy topic passes its name on at once, so only an earlier preview finds it.
      Optional<String> note = TopicName.isPattern(topic) ? note(options) : Optional.empty();
      broker.topics().create(topic, options);
      note.ifPresent(blipmq::warn);
      TopicFlags.change(broker, topic, changes);
    }
    TopicOptionsReport.done(blipmq, topic, "created", options, changes);
    return ExitCode.OK;
  }

  private JsonNode preview(TopicOptions options) throws IOException {
    var body = new JsonWriter();
    body.beginObject().name("partitions").value(partitions).options(options).endObject();
    String path = HttpApi.query(HttpApi.path("topics", topic), Map.of("dry_run", "true"));
    return blipmq.api().put(path, JsonMapper.shared().readTree(body.toString()));
  }

  /** Describes the takeover, unless there is none or the preview fails. */
  private Optional<String> note(TopicOptions options) {
    try {
      return Optional.of(preview(options))
          .filter(preview -> preview.path("automatic").asLong() > 0)
          .map(preview -> takeover(preview, "takes"));
    } catch (IOException | BlipException | CommandException e) {
      // The creation needs no HTTP, and reports its own refusal.
      return Optional.empty();
    }
  }

  private String takeover(JsonNode preview, String takes) {
    long count = preview.path("automatic").asLong();
    String summary =
        "topic %s %s over %s".formatted(topic, takes, Plural.of(count, "automatic topic"));
    if (count == 0) {
      return summary;
    }
    String names =
        preview
            .path("automatic_names")
            .valueStream()
            .limit(NAMES_SHOWN)
            .map(JsonNode::asString)
            .collect(Collectors.joining(", ", " (", count > NAMES_SHOWN ? ", ...)" : ")"));
    return summary
        + names
        + ". Each loses its settled history when it passes its name on, with a later message."
        + " Until then, it keeps the default retention. To keep a topic and its history, set an"
        + " option first, as in `blipmq topics alter NAME --retain-age 30d`.";
  }
}
