package io.blipmq.gateway.connection;

import io.blipmq.api.spi.Logger;

/**
 * The log events for particular incidents, which accompany the general line of {@link Incidents}.
 * Alerts depend on their names, levels and fields, so these never change.
 */
public enum DetailEvent {
  QUEUE_LIMITED(Logger::info, "event=queue_limited pattern=\"{}\" name=\"{}\" dropped={}"),
  CONNECTION_EVICTED(
      Logger::warn,
      "event=connection_evicted peer={} held_bytes={} limit_bytes={} reason=\"it stopped reading,"
          + " or in the middle of a request, while the buffers of all connections were full; a"
          + " larger heap has room for more\""),
  WILL_REFUSED(Logger::warn, "event=will_refused client=\"{}\" topic=\"{}\" reason=\"{}\""),
  PROTOCOL_ERROR(Logger::debug, "event=protocol_error peer={} reason=\"{}\""),
  TLS_FAILED(Logger::debug, "event=tls_failed peer={} reason=\"{}\""),
  NOT_PERMITTED(Logger::debug, "event=not_permitted principal={} what=\"{}\""),
  PUBLISH_REFUSED(Logger::debug, "event=publish_refused client={} reason=\"{}\""),
  MESSAGE_REFUSED(Logger::debug, "event=message_refused topic={} reason=\"{}\"");

  @SuppressWarnings("ImmutableEnumChecker") // a method reference without state
  private final Level level;

  private final String pattern;

  private interface Level {
    void write(Logger log, String pattern, Object... values);
  }

  DetailEvent(Level level, String pattern) {
    this.level = level;
    this.pattern = pattern;
  }

  void write(Logger log, Object... values) {
    level.write(log, pattern, values);
  }
}
