package io.blipmq.wire;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The calls for schedules, and their arguments and rows. Stateless. */
public final class ScheduleTags {
  public static final String DECLARE = "schedules.declare";
  public static final String DELETE = "schedules.delete";
  public static final String FIND = "schedules.find";
  public static final String LIST = "schedules.list";

  public static final String NAME = "name";
  public static final String AFTER = "after";
  public static final String MAX = "max";

  /** Answers {@link #DECLARE} and {@link #DELETE} with {@code true} or {@code false}. */
  public static final String CHANGED = "changed";

  private ScheduleTags() {}

  /** Encodes the arguments of {@link #DECLARE}. */
  public static Tags of(Schedule schedule) {
    ByteBuf message = Unpooled.buffer();
    MessageEncoder.encode(message, schedule.message(), schedule.message().qos());
    return Tags.NONE
        .with(NAME, schedule.name())
        .with("cron", schedule.cron())
        .with("zone", schedule.zone().getId())
        .with("topic", schedule.topic())
        .with("catch_up_ms", Long.toString(schedule.catchUp().toMillis()))
        .with("message", ByteBufUtil.getBytes(message));
  }

  /** Encodes a row of {@link #FIND} or {@link #LIST}. */
  public static Tags of(ScheduleStatus status) {
    Tags row = of(status.schedule()).with("next_ms", millis(status.next()));
    if (status.last().isPresent()) {
      row = row.with("last_ms", millis(status.last().get()));
    }
    if (status.problem().isPresent()) {
      row = row.with("problem", status.problem().get());
    }
    return status.messageHidden() ? row.with("message_hidden", "true") : row;
  }

  private static String millis(Instant time) {
    return Long.toString(time.toEpochMilli());
  }

  /** Decodes a schedule; throws {@link BlipException.InvalidRequest} if it is not valid. */
  public static Schedule schedule(Tags tags) {
    return Schedule.of(
            tags.require(NAME), tags.require("cron"), tags.require("topic"), message(tags))
        .withZone(tags.text("zone").orElse("UTC"))
        .withCatchUp(
            number(tags, "catch_up_ms").map(Duration::ofMillis).orElse(Schedule.DEFAULT_CATCH_UP));
  }

  private static Message message(Tags tags) {
    ByteBuf in = Unpooled.wrappedBuffer(tags.bytes("message").orElse(new byte[0]));
    try {
      Message message = new MessageDecoder().decode(in);
      Fields.end(in);
      return message;
    } catch (MalformedFrameException e) {
      throw new BlipException.InvalidRequest(
          "the tag message is missing or malformed: " + e.getMessage());
    }
  }

  /** Decodes a row. */
  public static ScheduleStatus status(Tags row) {
    Instant next = Instant.ofEpochMilli(number(row, "next_ms").orElseThrow());
    ScheduleStatus status = ScheduleStatus.of(schedule(row), next);
    status = number(row, "last_ms").map(Instant::ofEpochMilli).map(status::withLast).orElse(status);
    status = row.text("problem").map(status::withProblem).orElse(status);
    return row.text("message_hidden").isPresent() ? status.withoutMessage() : status;
  }

  /** Decodes a decimal number; throws {@link BlipException.InvalidRequest} if it is none. */
  public static Optional<Long> number(Tags tags, String name) {
    try {
      return tags.text(name).map(Long::valueOf);
    } catch (NumberFormatException e) {
      throw new BlipException.InvalidRequest("the tag " + name + " is not a decimal number");
    }
  }
}
