package io.blipmq.cli.admin;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Units;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.GroupOptions;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code blipmq groups settings}: shows and changes a group's deadline and retries. */
@Command(
    sortOptions = false,
    name = "settings",
    description = "Shows or changes a group's ack deadline and retry settings.",
    footer = {
      "",
      "Changes are stored with the group and apply to all its consumers immediately.",
      "",
      "Examples:",
      "  blipmq groups settings jobs --group workers",
      "  blipmq groups settings jobs --group workers --ack-deadline 5m --max-retries 10",
      "  blipmq groups settings jobs --group workers --reset"
    })
public final class GroupSettingsCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Mixin private GroupOptions group = new GroupOptions();

  @Option(
      names = "--ack-deadline",
      paramLabel = "DURATION",
      description = "How long a consumer may work on a message before the attempt fails.")
  private @Nullable Duration deadline;

  @Option(
      names = "--max-retries",
      paramLabel = "N",
      description = "How many times a failed message is retried before it becomes a dead letter.")
  private @Nullable Integer retries;

  @Option(
      names = "--retry-backoff",
      paramLabel = "DURATION",
      description = "The delay before the first retry. It doubles with each retry.")
  private @Nullable Duration backoff;

  @Option(
      names = "--max-lost-workers",
      paramLabel = "N",
      description =
          "How many workers may die while holding a message before it becomes a dead"
              + " letter. 0: no limit.")
  private @Nullable Integer lostWorkers;

  @Option(
      names = "--reset",
      description = "Reset the settings that you do not specify to the broker's defaults.")
  private boolean reset;

  public GroupSettingsCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    GroupSettings changes = changes();
    GroupSettings settings;
    try (BlipMQ broker = blipmq.connect(Blipmq.SHORT)) {
      if (!changes.equals(GroupSettings.unchanged())) {
        broker.topics().alterGroup(group.pattern(), group.name(), changes);
      }
      settings = broker.topics().groupSettings(group.pattern(), group.name());
    }
    if (blipmq.json()) {
      write(group.json(), settings).endObject().writeLineTo(blipmq.shell().out());
    } else {
      blipmq.shell().out().write(lines(settings, "").getBytes(StandardCharsets.UTF_8));
    }
    return ExitCode.OK;
  }

  private GroupSettings changes() {
    GroupSettings changes = reset ? GroupSettings.defaults() : GroupSettings.unchanged();
    changes = deadline == null ? changes : changes.withAckDeadline(deadline);
    changes = retries == null ? changes : changes.withMaxRetries(retries);
    changes = backoff == null ? changes : changes.withRetryBackoff(backoff);
    return lostWorkers == null ? changes : changes.withMaxLostWorkers(lostWorkers);
  }

  /** Adds the settings to an object, with the names of the HTTP API. */
  static JsonWriter write(JsonWriter json, GroupSettings settings) {
    settings.toMap().forEach((name, value) -> json.name(name).value(Long.parseLong(value)));
    return json;
  }

  /** The settings as lines for people, in the columns of {@code blipmq stats}. */
  static String lines(GroupSettings settings, String indent) {
    Map<String, Object> words = new LinkedHashMap<>();
    settings.ackDeadline().ifPresent(time -> words.put("ack deadline", Units.text(time)));
    settings.maxRetries().ifPresent(count -> words.put("max retries", count));
    settings.retryBackoff().ifPresent(time -> words.put("retry backoff", Units.text(time)));
    settings.maxLostWorkers().ifPresent(count -> words.put("max lost workers", count));
    return words.entrySet().stream()
        .map(each -> "%-20s%16s\n".formatted(indent + each.getKey(), each.getValue()))
        .collect(Collectors.joining());
  }
}
