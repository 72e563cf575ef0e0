package io.blipmq.cli.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Units;
import io.blipmq.api.internal.Printable;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.GroupOptions;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.Arguments;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code blipmq groups settings}: shows and changes a group's deadline, retries and filter. */
@Command(
    sortOptions = false,
    name = "settings",
    description = "Shows or changes a group's ack deadline, retry settings and filter.",
    footer = {
      "",
      "Changes are stored with the group and apply to all its consumers immediately.",
      "",
      "Examples:",
      "  blipmq groups settings orders --group billing",
      "  blipmq groups settings jobs --group workers --preset jobs",
      "  blipmq groups settings orders --group billing --ack-deadline 5m",
      "  blipmq groups settings orders --group billing --reset"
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
      names = "--retry-backoff-max",
      paramLabel = "DURATION",
      description = "The longest delay between two attempts.")
  private @Nullable Duration maxBackoff;

  @Option(
      names = "--max-lost-workers",
      paramLabel = "N",
      description =
          "How many consumers may die while holding a message before it becomes a dead"
              + " letter. 0: no limit.")
  private @Nullable Integer lostWorkers;

  @Option(
      names = "--keep-leases",
      paramLabel = "true|false",
      arity = "1",
      description =
          "Whether consumers keep their messages through a restart or a change of leader.")
  private @Nullable Boolean keepLeases;

  @Option(
      names = "--order-by-name",
      paramLabel = "true|false",
      arity = "1",
      description = "Whether the messages of each topic name keep their order through retries.")
  private @Nullable Boolean orderByName;

  @Option(
      names = "--rate-limit",
      paramLabel = "N",
      description = "How many deliveries may start in each period, for all consumers. 0: no limit.")
  private @Nullable Integer rateLimit;

  @Option(
      names = "--rate-period",
      paramLabel = "DURATION",
      description = "The period of --rate-limit. Default: 1s.")
  private @Nullable Duration ratePeriod;

  @Option(
      names = "--max-running",
      paramLabel = "N",
      description = "How many messages all consumers may hold at a time. 0: no limit.")
  private @Nullable Integer maxRunning;

  @Option(
      names = "--filter",
      paramLabel = "EXPRESSION",
      description =
          "Skip the messages that do not match, including those that wait. '' removes the filter.")
  private @Nullable String filter;

  @Option(
      names = "--preset",
      paramLabel = "jobs",
      description =
          "Apply the settings for job queues: retries for about a day, and kept leases. Implies"
              + " --create.")
  private @Nullable String preset;

  @Option(names = "--create", description = "Create the group if no consumer has joined it yet.")
  private boolean create;

  @Option(
      names = "--reset",
      description =
          "Reset the settings that you do not specify to the broker's defaults, except the filter.")
  private boolean reset;

  public GroupSettingsCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    GroupSettings changes = changes();
    GroupSettings settings;
    try (BlipMQ broker = blipmq.connect(Blipmq.SHORT)) {
      if (create || preset != null) {
        createIfMissing(broker);
      }
      if (!changes.equals(GroupSettings.unchanged())) {
        broker.topics().alterGroup(group.pattern(), group.name(), changes);
      }
      settings = broker.topics().groupSettings(group.pattern(), group.name());
    }
    if (blipmq.json()) {
      Arguments.GROUP_SETTINGS
          .members(group.json(), settings)
          .endObject()
          .writeLineTo(blipmq.shell().out());
    } else {
      blipmq.shell().out().write(lines(settings, "").getBytes(StandardCharsets.UTF_8));
    }
    return ExitCode.OK;
  }

  /** Creates a missing group. Joining an idle group would reset its capacity and policy. */
  private void createIfMissing(BlipMQ broker) {
    try {
      broker.topics().groupSettings(group.pattern(), group.name());
    } catch (BlipException.SubscriptionNotFound missing) {
      broker
          .subscribe(group.pattern(), SubscribeOptions.group(group.name()).withPrefetch(0))
          .close();
    }
  }

  private GroupSettings changes() {
    Map<String, String> base = new HashMap<>(reset ? GroupSettings.defaults().toMap() : Map.of());
    if (preset != null) {
      if (!preset.equals("jobs")) {
        throw new BlipException.InvalidRequest("there is no preset \"" + preset + "\"; use jobs");
      }
      base.putAll(GroupSettings.jobs().toMap());
    }
    if (rateLimit != null) {
      base.put("rate_limit", rateLimit.toString());
    }
    if (ratePeriod != null) {
      base.put("rate_period_ms", Long.toString(ratePeriod.toMillis()));
    }
    GroupSettings changes = GroupSettings.of(base);
    changes = filter == null ? changes : changes.withFilter(filter);
    changes = maxRunning == null ? changes : changes.withMaxRunning(maxRunning);
    changes = maxBackoff == null ? changes : changes.withRetryBackoffMax(maxBackoff);
    changes = keepLeases == null ? changes : changes.withKeepLeases(keepLeases);
    changes = orderByName == null ? changes : changes.withOrderByName(orderByName);
    changes = deadline == null ? changes : changes.withAckDeadline(deadline);
    changes = retries == null ? changes : changes.withMaxRetries(retries);
    changes = backoff == null ? changes : changes.withRetryBackoff(backoff);
    return lostWorkers == null ? changes : changes.withMaxLostWorkers(lostWorkers);
  }

  /** The settings as lines for people, in the columns of {@code blipmq stats}. */
  static String lines(GroupSettings settings, String indent) {
    Map<String, Object> words = new LinkedHashMap<>();
    settings.ackDeadline().ifPresent(time -> words.put("ack deadline", Units.text(time)));
    settings.maxRetries().ifPresent(count -> words.put("max retries", count));
    settings.retryBackoff().ifPresent(time -> words.put("retry backoff", Units.text(time)));
    settings.retryBackoffMax().ifPresent(time -> words.put("retry backoff max", Units.text(time)));
    settings.maxLostWorkers().ifPresent(count -> words.put("max lost workers", count));
    settings.keepLeases().ifPresent(keep -> words.put("keep leases", keep));
    settings.orderByName().ifPresent(ordered -> words.put("order by name", ordered));
    settings
        .rateLimit()
        .ifPresent(
            count -> words.put("rate limit", count + " in " + Units.text(settings.ratePeriod())));
    settings.maxRunning().ifPresent(count -> words.put("max running", count));
    settings.filter().ifPresent(text -> words.put("filter", Printable.of(text)));
    return words.entrySet().stream()
        .map(each -> "%-20s%16s\n".formatted(indent + each.getKey(), each.getValue()))
        .collect(Collectors.joining());
  }
}
