package io.blipmq.cli;

import io.blipmq.api.Message;
import io.blipmq.api.internal.Printable;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.FoundRecord;
import io.blipmq.journal.tool.Names;
import io.blipmq.wire.JsonWriter;
import java.util.List;
import java.util.Locale;

/** A record as a line for people, with a further one for each message if payloads are shown. */
final class RecordPrinter {
  private final PayloadFormat format;

  RecordPrinter(PayloadFormat format) {
    this.format = format;
  }

  String of(FoundRecord found, Names names) {
    var text = new StringBuilder();
    text.append(
        String.format(
            Locale.ROOT,
            "%8d  %-19s  %s%n",
            found.id(),
            RecordType.of(found.content()),
            Printable.of(describe(found, names))));
    if (format != PayloadFormat.NONE
        && found.content() instanceof FoundRecord.Content.Stored(LogRecord record)) {
      for (Message message : messages(record)) {
        text.append("          ").append(message(message)).append('\n');
      }
    }
    return text.toString();
  }

  private static String describe(FoundRecord found, Names names) {
    return switch (found.content()) {
      case FoundRecord.Content.Stored(LogRecord record) -> names.describe(record);
      case FoundRecord.Content.Synced(long id) -> "synced through record " + id;
      case FoundRecord.Content.Segments(int count) ->
          count == 1
              ? "1 segment before the checkpoint"
              : count + " segments before the checkpoint";
      case FoundRecord.Content.Gap() -> "damage was here, and was set aside";
    };
  }

  private static List<Message> messages(LogRecord record) {
    return switch (record) {
      case LogRecord.Publish publish -> publish.messages();
      case LogRecord.Delay delay -> List.of(delay.message());
      case LogRecord.Release release -> List.of(release.message());
      case LogRecord.Settle _,
          LogRecord.TopicCreated _,
          LogRecord.TopicAltered _,
          LogRecord.TopicDeleted _,
          LogRecord.TopicPurged _,
          LogRecord.SubscriptionPaused _,
          LogRecord.SubscriptionAltered _,
          LogRecord.DelayCancelled _,
          LogRecord.SubscriptionOpened _,
          LogRecord.SubscriptionClosed _,
          LogRecord.FilterAdded _,
          LogRecord.FilterRemoved _,
          LogRecord.CheckpointBegin _,
          LogRecord.CheckpointEnd _,
          LogRecord.Applied _,
          LogRecord.PartitionState _,
          LogRecord.History _,
          LogRecord.TablePut _,
          LogRecord.TableRemoved _,
          LogRecord.Stamped _,
          LogRecord.DedupIds _,
          LogRecord.ProducerState _ ->
          List.of();
    };
  }

  /** In the form of JSON, so that it stays on its line whatever is in it. */
  private String message(Message message) {
    var line = new JsonWriter();
    line.beginObject();
    RecordJson.message(message, line);
    RecordJson.payload(message, format, line);
    return line.endObject().toString();
  }
}
