package io.blipmq.cli.admin;

import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.Units;
import io.blipmq.api.internal.Plural;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Formats a topic's options as text and as JSON, with the names of the HTTP API. Stateless. */
final class TopicOptionsReport {
  private static final String DEFAULT = "default";

  private TopicOptionsReport() {}

  /** Reports that a topic was created or altered, with its new options. */
  static void done(
      Blipmq blipmq, String topic, String what, TopicOptions options, TopicSettings changes)
      throws IOException {
    var line = new JsonWriter();
    line.beginObject().name("topic").value(topic).name(what).value(true);
    line.name("partitions").value(options.partitions()).options(options);
    var text = new StringBuilder(what + " topic " + topic + ": ");
    text.append(Plural.of(options.partitions(), "partition"));
    words(options)
        .forEach((name, value) -> text.append(", ").append(name).append(' ').append(value));
    changes
        .toMap()
        .forEach((name, value) -> {
          text.append(", ").append(name.replace('_', ' ')).append(' ').append(value);
          line.name(name).value(value);
        });
    blipmq.done(line, text.toString());
  }

  /** Returns the options as text, except for the number of partitions. */
  static Map<String, String> words(TopicOptions options) {
    Map<String, String> words = new LinkedHashMap<>();
    words.put("retention", options.retention().map(TopicOptionsReport::words).orElse(DEFAULT));
    words.put("when full", options.whenFull().text());
    words.put(
        "default ttl", options.defaultTtl().isZero() ? DEFAULT : Units.text(options.defaultTtl()));
    words.put("capacity", options.capacity() == 0 ? DEFAULT : number(options.capacity()));
    words.put("overflow", options.overflow().map(OverflowPolicy::text).orElse(DEFAULT));
    return words;
  }

  private static String words(Retention retention) {
    List<String> parts = new ArrayList<>();
    if (retention.messages() > 0) {
      parts.add(
          number(retention.messages()) + (retention.messages() == 1 ? " message" : " messages"));
    }
    if (retention.bytes() > 0) {
      parts.add(Units.text(retention.bytes()));
    }
    if (!retention.age().isZero()) {
      parts.add(Units.text(retention.age()));
    }
    return parts.isEmpty() ? "unlimited" : String.join(" or ", parts);
  }

  private static String number(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }
}
