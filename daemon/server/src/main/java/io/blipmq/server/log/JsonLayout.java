package io.blipmq.server.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import io.blipmq.wire.JsonWriter;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.event.KeyValuePair;

/**
 * Writes one JSON object per event: {@code {"time":"2026-11-21T09:30:00.125Z","level":"INFO",
 * "event":"started","port":7878}}. Each {@code key=value} pair of the message becomes a member. Its
 * other words go into {@code message}, and an exception into {@code exception}. Any thread.
 */
final class JsonLayout extends LayoutBase<ILoggingEvent> {
  /** A word of a message's pattern, perhaps a pair: {@code port={}}, {@code reason="{}"}. */
  private static final Pattern WORD = Pattern.compile("(?:([a-z][a-z_]*)=)?(\"[^\"]*\"|\\S+)");

  @Override
  public String doLayout(ILoggingEvent event) {
    Map<String, Object> members = new LinkedHashMap<>();
    members.put("time", LineLayout.time(event));
    members.put("level", event.getLevel());
    Object[] arguments = event.getArgumentArray();
    String words =
        take(
            String.valueOf(event.getMessage()),
            Arrays.asList(arguments == null ? new Object[0] : arguments).iterator(),
            members);
    List<KeyValuePair> pairs = event.getKeyValuePairs();
    if (pairs != null) {
      pairs.forEach(pair -> members.put(pair.key, pair.value));
    }
    if (!words.isEmpty()) {
      members.put("message", words);
    }
    IThrowableProxy thrown = event.getThrowableProxy();
    if (thrown != null) {
      members.put("exception", ThrowableProxyUtil.asString(thrown));
    }
    return json(members);
  }

  /** Puts the pairs of a message's pattern into members, and returns its other words. */
  private static String take(
      String pattern, Iterator<Object> arguments, Map<String, Object> members) {
    StringBuilder words = new StringBuilder();
    Matcher matcher = WORD.matcher(pattern);
    while (matcher.find()) {
      String name = matcher.group(1);
      String text = matcher.group(2);
      if (name == null) {
        words.append(words.isEmpty() ? "" : " ").append(filled(text, arguments));
      } else if (text.equals("{}") && arguments.hasNext()) {
        members.put(name, arguments.next());
      } else {
        String quoted = filled(text, arguments);
        members.put(
            name, text.startsWith("\"") ? quoted.substring(1, quoted.length() - 1) : quoted);
      }
    }
    return words.toString();
  }

  private static String filled(String text, Iterator<Object> arguments) {
    StringBuilder filled = new StringBuilder();
    int from = 0;
    for (int at = text.indexOf("{}");
        at >= 0 && arguments.hasNext();
        at = text.indexOf("{}", from)) {
      filled.append(text, from, at).append(arguments.next());
      from = at + 2;
    }
    return filled.append(text.substring(from)).toString();
  }

  private static String json(Map<String, Object> members) {
    JsonWriter line = new JsonWriter().beginObject();
    members.forEach((name, value) -> {
      line.name(name);
      switch (value) {
        case Integer number -> line.value(number);
        case Long number -> line.value(number);
        case Boolean truth -> line.value(truth);
        case null, default -> line.value(String.valueOf(value));
      }
    });
    return line.endObject() + "\n";
  }
}
