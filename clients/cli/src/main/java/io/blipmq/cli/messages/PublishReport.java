package io.blipmq.cli.messages;

import io.blipmq.api.Confirmation;
import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.internal.Plural;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Reports the result of a publishing command: as JSON on standard output if requested, and
 * otherwise as text on standard error. One thread.
 */
public final class PublishReport {
  /** The largest message that fits into a frame, regardless of the broker's configuration. */
  public static final int MAX_MESSAGE_BYTES = 16 * 1024 * 1024 - 4 * 1024;

  private final Blipmq blipmq;

  PublishReport(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  /**
   * Refuses a message that is too large for any broker.
   *
   * @throws CommandException with advice on how to split the message
   */
  public static void checkSize(String what, long bytes) {
    if (bytes > MAX_MESSAGE_BYTES) {
      throw new CommandException(
          ExitCode.FAILED,
          String.format(
              Locale.ROOT,
              "%s is too large: the message size limit is %d bytes; split it, for example"
                  + " with: split -b 1M",
              what,
              MAX_MESSAGE_BYTES));
    }
  }

  void confirmed(String topic, Message message, Confirmation confirmation, boolean printsId)
      throws IOException {
    long bytes = message.size();
    String id = JobId.of(message, confirmation.partition(), confirmation.offset()).text();
    if (printsId && !blipmq.json()) {
      blipmq.shell().out().write((id + "\n").getBytes(StandardCharsets.UTF_8));
    }
    String durability = confirmation.durability().name().toLowerCase(Locale.ROOT);
    boolean hasOffset = confirmation.offset() != Confirmation.UNKNOWN_OFFSET;
    // A delayed or QoS 0 message never has an offset, so its confirmation does not tell.
    boolean duplicate =
        !hasOffset
            && !message.isDelayed()
            && message.qos() == QoS.AT_LEAST_ONCE
            && !message.headers().get(Message.DEDUP_ID).orElse("").isEmpty();
    if (blipmq.json()) {
      var line = new JsonWriter();
      line.beginObject().name("topic").value(topic).name("bytes").value(bytes);
      line.name("partition").value(confirmation.partition());
      if (hasOffset) {
        line.name("offset").value(confirmation.offset());
      }
      line.name("durability").value(durability).name("id").value(id);
      if (duplicate) {
        line.name("duplicate").value(true);
      }
      line.endObject().writeLineTo(blipmq.shell().out());
    } else if (blipmq.talkative()) {
      String where =
          hasOffset
              ? " at partition " + confirmation.partition() + ", offset " + confirmation.offset()
              : "";
      blipmq.tell(
          "published "
              + Plural.of(bytes, "byte")
              + " to "
              + topic
              + where
              + ", durability: "
              + durability);
      if (duplicate) {
        blipmq.tell("discarded as a duplicate: " + topic + " has already received this --dedup-id");
      }
    }
  }

  void lines(String topic, LinePublisher.Outcome outcome) throws IOException {
    double seconds = Math.max(1, outcome.nanos()) / 1e9;
    long rate = Math.round(outcome.confirmed() / seconds);
    if (blipmq.json()) {
      var line = new JsonWriter();
      line.beginObject().name("topic").value(topic).name("sent").value(outcome.sent());
      line.name("confirmed").value(outcome.confirmed());
      line.name("milliseconds").value(Math.round(seconds * 1e3)).endObject();
      line.writeLineTo(blipmq.shell().out());
    } else if (blipmq.talkative()) {
      blipmq
          .shell()
          .err()
          .printf(
              Locale.ROOT,
              "%,d of %,d lines confirmed in %.2f s, %,d lines a second%n",
              outcome.confirmed(),
              outcome.sent(),
              seconds,
              rate);
    }
  }
}
