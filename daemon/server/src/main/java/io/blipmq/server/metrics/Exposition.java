package io.blipmq.server.metrics;

import static java.util.Map.entry;

import io.blipmq.journal.SyncLatency;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Writes the Prometheus text format, version 0.0.4: families in the order of the calls, each with
 * HELP and TYPE. A family that the original BlipMQ has under another name is written a second time,
 * with that name. One thread.
 *
 * @see <a href="https://prometheus.io/docs/instrumenting/exposition_formats/">Exposition
 *     formats</a>
 */
final class Exposition {
  /** The media type of what this writes. */
  static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private static final double NANOS = 1e9;

  private static final Map<String, String> ORIGINAL_NAMES =
      Map.ofEntries(
          entry("blipmq_topics", "topics"),
          entry("blipmq_subscribers", "subscribers"),
          entry("blipmq_messages_published_total", "messages_published_total"),
          entry("blipmq_messages_delivered_total", "messages_delivered_total"),
          entry("blipmq_messages_inflight", "messages_inflight"),
          entry("blipmq_wal_appends_total", "wal_appends_total"),
          entry("blipmq_wal_bytes_total", "wal_bytes_total"),
          entry("blipmq_published_total", "blipmq_published"),
          entry("blipmq_enqueued_total", "blipmq_enqueued"),
          entry("blipmq_dropped_ttl_total", "blipmq_dropped_ttl"),
          entry("blipmq_dropped_sub_queue_full_total", "blipmq_dropped_sub_queue_full"),
          entry("blipmq_flush_bytes_total", "blipmq_flush_bytes"),
          entry("blipmq_flush_batches_total", "blipmq_flush_batches"));

  /** The labels that tell nothing of the clients and their messages. Any other one is a name. */
  private static final Set<String> PUBLIC_LABELS =
      Set.of(
          "action", "file", "gc", "holder", "kind", "le", "node", "part", "reason", "role", "step",
          "version", "what");

  private final StringBuilder text = new StringBuilder(8_192);
  private final boolean names;
  private long hidden;
  private String family = "";
  private int familyStart;

  Exposition() {
    this(true);
  }

  /** Creates a text that leaves out the samples with names, unless {@code names}. */
  Exposition(boolean names) {
    this.names = names;
  }

  /** The type of a metric family. */
  enum Type {
    COUNTER,
    GAUGE,
    HISTOGRAM,
    SUMMARY
  }

  /** A counter without labels. */
  Exposition counter(String name, String help, long value) {
    return family(name, Type.COUNTER, help).sample(name, value);
  }

  /** A gauge without labels. */
  Exposition gauge(String name, String help, long value) {
    return family(name, Type.GAUGE, help).sample(name, value);
  }

  /** A gauge without labels. */
  Exposition gauge(String name, String help, double value) {
    return family(name, Type.GAUGE, help).sample(name, value);
  }

  /** A histogram of durations, in seconds. */
  Exposition histogram(String name, String help, SyncLatency latency) {
    family(name, Type.HISTOGRAM, help);
    long count = 0;
    for (int i = 0; i < latency.counts().length; i++) {
      count += latency.counts()[i];
      long bound = latency.boundsNanos()[i];
      String le = bound == Long.MAX_VALUE ? "+Inf" : String.valueOf(bound / NANOS);
      sample(name + "_bucket", count, "le", le);
    }
    return sample(name + "_sum", latency.sumNanos() / NANOS).sample(name + "_count", count);
  }

  /** Begins a family; its samples follow. */
  Exposition family(String name, Type type, String help) {
    endFamily();
    family = name;
    familyStart = text.length();
    text.append("# HELP ").append(name).append(' ');
    escape(help, false);
    text.append("\n# TYPE ").append(name).append(' ');
    text.append(type.name().toLowerCase(Locale.ROOT)).append('\n');
    return this;
  }

  /**
   * One sample of a whole number.
   *
   * @param labels alternating names and values
   */
  Exposition sample(String name, long value, String... labels) {
    if (shows(labels)) {
      begin(name, labels).append(value).append('\n');
    }
    return this;
  }

  /**
   * One sample.
   *
   * @param labels alternating names and values
   */
  Exposition sample(String name, double value, String... labels) {
    if (shows(labels)) {
      begin(name, labels).append(value).append('\n');
    }
    return this;
  }

  private boolean shows(String... labels) {
    for (int i = 0; !names && i < labels.length; i += 2) {
      if (!PUBLIC_LABELS.contains(labels[i])) {
        hidden++;
        return false;
      }
    }
    return true;
  }

  /** Returns how many samples were left out so far for their names. */
  long hidden() {
    return hidden;
  }

  /** Returns the complete text. */
  String text() {
    endFamily();
    return text.toString();
  }

  private void endFamily() {
    String original = ORIGINAL_NAMES.get(family);
    if (original != null) {
      text.append(text.substring(familyStart).replace(family, original));
    }
    family = "";
  }

  private StringBuilder begin(String name, String... labels) {
    text.append(name);
    for (int i = 0; i < labels.length; i += 2) {
      text.append(i == 0 ? '{' : ',').append(labels[i]).append("=\"");
      escape(labels[i + 1], true);
      text.append('"');
    }
    return text.append(labels.length == 0 ? " " : "} ");
  }

  private void escape(String value, boolean quotes) {
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      switch (c) {
        case '\\' -> text.append("\\\\");
        case '\n' -> text.append("\\n");
        case '"' -> text.append(quotes ? "\\\"" : "\"");
        default -> text.append(c);
      }
    }
  }
}
