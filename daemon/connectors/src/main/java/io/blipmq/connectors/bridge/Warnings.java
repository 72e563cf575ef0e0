package io.blipmq.connectors.bridge;

import io.blipmq.api.internal.Printable;
import io.blipmq.api.spi.Logger;
import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The problems of a bridge that do not end its connection. Logs each new one. Any thread. */
final class Warnings {
  private static final Logger LOG = Logger.of(Bridge.class);

  /** A topic that refuses only shorter pauses merely slows the bridge down. */
  private static final Duration LASTING_PAUSE = Duration.ofMillis(500);

  private final String bridge;
  private final Map<String, Warning> byCode = new TreeMap<>();

  private record Warning(String text, long raisedNanos, long lifeNanos) {}

  Warnings(String bridge) {
    this.bridge = bridge;
  }

  /** Raises a warning that stays until it is set to an empty text. */
  synchronized void set(String code, String text) {
    if (text.isEmpty()) {
      byCode.remove(code);
    } else if (!text.equals(current().get(code))) {
      log(code, text);
      byCode.put(code, new Warning(text, System.nanoTime(), Long.MAX_VALUE));
    }
  }

  /** Raises a warning that expires after the given time. */
  synchronized void raise(String code, String text, Duration time) {
    if (!current().containsKey(code)) {
      log(code, Printable.of(text));
    }
    byCode.put(code, new Warning(Printable.of(text), System.nanoTime(), time.toNanos()));
  }

  /** Reports a topic without room, until a while after its next attempt is due. */
  void topicFull(String topic, String reason, long pauseNanos) {
    if (pauseNanos >= LASTING_PAUSE.toNanos()) {
      raise(
          "topic-full",
          "Messages on "
              + topic
              + " wait: "
              + reason
              + ". Other topics pass them until the bridge can hold no more, and then wait too."
              + " Make room in that topic where the messages are going, or raise its limit.",
          Duration.ofNanos(2 * pauseNanos).plusSeconds(10));
    }
  }

  /** Logs an event without raising a warning. */
  void log(String code, String text) {
    LOG.warn("event=bridge_{} bridge={} reason=\"{}\"", code.replace('-', '_'), bridge, text);
  }

  /** Returns the texts by code. */
  synchronized SortedMap<String, String> current() {
    long now = System.nanoTime();
    byCode.values().removeIf(warning -> now - warning.raisedNanos() > warning.lifeNanos());
    SortedMap<String, String> texts = new TreeMap<>();
    byCode.forEach((code, warning) -> texts.put(code, warning.text()));
    return texts;
  }
}
