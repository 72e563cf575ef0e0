package io.blipmq.server.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import io.blipmq.api.internal.Printable;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import org.slf4j.event.KeyValuePair;
import org.slf4j.helpers.MessageFormatter;

/**
 * Writes exactly one line per event: {@code 2026-11-21T09:30:00.125Z INFO event=started port=7878}.
 * An exception follows on lines of its own. Any thread.
 */
final class LineLayout extends LayoutBase<ILoggingEvent> {
  private static final String QUOTED = "\"{}\"";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'").withZone(ZoneOffset.UTC);

  @Override
  public String doLayout(ILoggingEvent event) {
    StringBuilder line = new StringBuilder(128);
    line.append(time(event)).append(' ').append(event.getLevel()).append(' ');
    appendPlain(line, message(event));
    List<KeyValuePair> pairs = event.getKeyValuePairs();
    if (pairs != null) {
      pairs.forEach(pair -> appendPair(line, pair));
    }
    line.append('\n');
    IThrowableProxy thrown = event.getThrowableProxy();
    if (thrown != null) {
      line.append(ThrowableProxyUtil.asString(thrown)).append('\n');
    }
    return line.toString();
  }

  /** Formats the message, and escapes quoted arguments so that they cannot close their quotes. */
  private static String message(ILoggingEvent event) {
    String pattern = String.valueOf(event.getMessage());
    Object[] arguments = event.getArgumentArray();
    if (arguments == null || !pattern.contains(QUOTED)) {
      return String.valueOf(event.getFormattedMessage());
    }
    Object[] escaped = arguments.clone();
    int at = pattern.indexOf("{}");
    for (int i = 0; i < escaped.length && at >= 0; i++) {
      if (pattern.startsWith(QUOTED, at - 1)) {
        escaped[i] = escape(String.valueOf(escaped[i]));
      }
      at = pattern.indexOf("{}", at + 2);
    }
    return MessageFormatter.basicArrayFormat(pattern, escaped);
  }

  private static String escape(String text) {
    return text.replace("\\", "\\\\").replace("\"", "\\\"");
  }

  /** Returns the event's time in UTC. */
  static String time(ILoggingEvent event) {
    return TIME.format(Instant.ofEpochMilli(event.getTimeStamp()));
  }

  private static void appendPair(StringBuilder line, KeyValuePair pair) {
    String value = String.valueOf(pair.value);
    boolean quoted = value.isEmpty() || value.chars().anyMatch(c -> c <= ' ' || c == '"');
    line.append(' ').append(pair.key).append('=');
    if (quoted) {
      line.append('"');
      appendPlain(line, escape(value));
      line.append('"');
    } else {
      appendPlain(line, value);
    }
  }

  /** Escapes control characters, so that a value cannot start a second line. */
  private static void appendPlain(StringBuilder line, String text) {
    line.append(Printable.of(text));
  }
}
