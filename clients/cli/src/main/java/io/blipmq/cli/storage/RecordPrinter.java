package io.blipmq.cli.storage;

import io.blipmq.api.Message;
import io.blipmq.api.internal.Printable;
import io.blipmq.journal.tool.FoundRecord;
import io.blipmq.journal.tool.RecordDescription;
import io.blipmq.wire.JsonWriter;
import java.util.List;
import java.util.Locale;

/** Formats a journal record as a line of text, plus one for each message if payloads are shown. */
final class RecordPrinter {
  private final PayloadFormat format;

  RecordPrinter(PayloadFormat format) {
    this.format = format;
  }

  String of(FoundRecord found, RecordDescription record) {
    List<String> names = record.messageNames();
    String to = names.isEmpty() ? "" : ", to " + String.join(", ", names);
    String summary = Printable.of(record.summary() + to);
    var text =
        new StringBuilder(
            String.format(Locale.ROOT, "%8d  %-19s  %s%n", found.id(), record.type(), summary));
    if (format != PayloadFormat.NONE) {
      for (Message message : record.messages()) {
        text.append("          ").append(message(message)).append('\n');
      }
    }
    return text.toString();
  }

  /** Formats a message as JSON, so that any content stays on one line. */
  private String message(Message message) {
    var line = new JsonWriter();
    line.beginObject();
    RecordJson.named(message, line);
    RecordJson.payload(message, format, line);
    return line.endObject().toString();
  }
}
