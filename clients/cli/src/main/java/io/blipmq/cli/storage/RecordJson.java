package io.blipmq.cli.storage;

import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import io.blipmq.journal.tool.FoundRecord;
import io.blipmq.journal.tool.OfflineFolder;
import io.blipmq.journal.tool.RecordDescription;
import io.blipmq.wire.JsonWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/** Formats a journal record as one line of JSON. One thread. */
final class RecordJson {
  private final PayloadFormat format;
  private final JsonWriter line = new JsonWriter();

  RecordJson(PayloadFormat format) {
    this.format = format;
  }

  /** Returns the line without a line feed. The buffer is reused by the next call. */
  JsonWriter of(FoundRecord found, RecordDescription record) {
    line.clear().beginObject().name("id").value(found.id());
    line.name("type").value(record.type().toString());
    line.name("segment").value(OfflineFolder.fileName(found.segment()));
    line.name("position").value(found.position()).name("bytes").value(found.bytes());
    record.fields().forEach(this::field);
    if (!record.messages().isEmpty()) {
      messages(record.messages());
    }
    return line.endObject();
  }

  private void field(String name, Object value) {
    switch (value) {
      case Number number -> line.name(name).value(number.longValue());
      case Boolean flag -> line.name(name).value(flag);
      case TopicOptions options -> line.options(options);
      case List<?> numbers -> {
        line.name(name).beginArray();
        numbers.forEach(number -> line.value((Long) number));
        line.endArray();
      }
      default -> line.name(name).value(value.toString());
    }
  }

  private void messages(List<Message> messages) {
    line.name("messages").beginArray();
    for (Message message : messages) {
      line.beginObject();
      named(message, line);
      line.name("payload_bytes").value(message.size());
      payload(message, format, line);
      line.endObject();
    }
    line.endArray();
  }

  /** Writes the payload, unless the format omits it. */
  static void payload(Message message, PayloadFormat format, JsonWriter line) {
    if (format != PayloadFormat.NONE) {
      message.readPayload((array, start, length) ->
          line.name("payload")
              .value(
                  format == PayloadFormat.TEXT
                      ? new String(array, start, length, StandardCharsets.UTF_8)
                      : Base64.getEncoder()
                          .encodeToString(Arrays.copyOfRange(array, start, start + length))));
    }
  }

  /** Like {@link #message}, and begins with the message's name in a pattern topic. */
  static void named(Message message, JsonWriter line) {
    String name = message.nameOrNull();
    if (name != null) {
      line.name("topic").value(name);
    }
    message(message, line);
  }

  /** Writes all fields of a message except its payload. */
  static void message(Message message, JsonWriter line) {
    line.message(message);
    if (message.ttlMillis() > 0) {
      line.name("ttl_ms").value(message.ttlMillis());
    }
  }
}
