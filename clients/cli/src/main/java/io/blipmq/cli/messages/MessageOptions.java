package io.blipmq.cli.messages;

import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.QoS;
import io.blipmq.api.Routing;
import io.blipmq.cli.command.Converters;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options shared by {@code pub} and {@code pubfile}. */
final class MessageOptions {
  @Mixin private MessageFields fields = new MessageFields();

  @Option(
      names = "--qos",
      paramLabel = "0|1",
      defaultValue = "1",
      description =
          "1: confirmed once it is in the broker's journal (default). 0: in memory, at most "
              + "once.")
  private int qos;

  @Option(
      names = "--partition",
      paramLabel = "WHICH",
      converter = RoutingConverter.class,
      completionCandidates = RoutingConverter.Words.class,
      description = "A partition number, round-robin, random or by-key (default).")
  private Routing routing = Routing.byKey();

  @Option(
      names = "--delay",
      paramLabel = "DURATION",
      description = "Delay delivery by this long: 500ms, 30s, 5m.")
  private Duration delay = Duration.ZERO;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      converter = Converters.Time.class,
      description = "Deliver at this time: 2030-01-31T09:00 (local), 2030-01-31T09:00Z.")
  private @Nullable Instant at;

  @Option(
      names = "--retain",
      description = "Keep it as the topic's current value; an empty message clears the value.")
  private boolean retain;

  @Option(
      names = "--dedup-id",
      paramLabel = "ID",
      preprocessor = Converters.Literal.class,
      description = "Discard the message if the topic recently received one with this id.")
  private @Nullable String dedupId;

  @Option(
      names = "--keep-result",
      description = "Keep the worker's reply for blipmq job, and print the job's id.")
  private boolean keepResult;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      defaultValue = "30s",
      description = "How long to wait for the confirmation. Default: ${DEFAULT-VALUE}.")
  private Duration timeout = Duration.ZERO;

  /** A message with these options and a part of an array, which is not copied. */
  Message message(byte[] array, int start, int length) {
    Message.Builder builder =
        fields.builder(array, start, length).qos(QoS.of(qos)).delayMillis(delay.toMillis());
    if (at != null) {
      if (!delay.isZero()) {
        throw new CommandException(ExitCode.USAGE, "use --at or --delay, not both");
      }
      builder.deliverAt(at);
    }
    if (retain) {
      builder.retained();
    }
    if (dedupId != null) {
      if (qos == 0) {
        throw new CommandException(ExitCode.USAGE, "--dedup-id needs --qos 1");
      }
      builder.dedupId(dedupId);
    }
    if (keepResult && qos == 0) {
      throw new CommandException(ExitCode.USAGE, "--keep-result needs --qos 1");
    }
    return builder.build();
  }

  /** Adds the headers for a kept result, or those that give a delayed message its own id. */
  Message addressed(String topic, Message message) {
    if (keepResult) {
      return KeptResults.addressed(topic, message.toBuilder().keepResult().build());
    }
    return message.isDelayed() && !KeptResults.isWanted(message)
        ? KeptResults.addressed(topic, message)
        : message;
  }

  boolean keepsResult() {
    return keepResult;
  }

  Duration timeout() {
    return timeout;
  }

  PublishOptions publishOptions() {
    return PublishOptions.defaults().withDeadline(timeout()).withRouting(routing);
  }
}
