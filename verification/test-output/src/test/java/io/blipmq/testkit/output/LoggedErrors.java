package io.blipmq.testkit.output;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds logged errors and uncaught exceptions in one stream of output. The patterns are in {@code
 * error-lines.txt}, which the shell and Python scripts read too. An error is named after its event,
 * or after its exception if it has no event. Any thread.
 */
final class LoggedErrors {
  private static final int MAX_LINE_BYTES = 4_096;

  /**
   * These lines come by chance: Netty samples leaked buffers, and Ratis logs the requests that race
   * with a kill.
   */
  private static final Pattern EXEMPT = Pattern.compile(" LEAK: | ERROR [^ ]+@group-");

  private static final Pattern ERROR = errorLines();
  private static final Pattern EVENT = Pattern.compile("(?: event=|\"event\":\")(\\w+)");
  private static final Pattern EXCEPTION =
      Pattern.compile("(?:\\n|\" |\":\"|due to |^Exception: )(?:[a-z]\\w*\\.)+(?:\\w+\\$)*(\\w+)");

  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private final Map<String, String> found = new LinkedHashMap<>();

  /** An error's line, until the next line shows whether an exception follows; otherwise empty. */
  private String pending = "";

  synchronized void add(byte[] bytes, int from, int length) {
    for (int i = from; i < from + length; i++) {
      if (bytes[i] == '\n') {
        String text = line.toString(StandardCharsets.UTF_8);
        line.reset();
        recordPending(text);
        pending = ERROR.matcher(text).find() && !EXEMPT.matcher(text).find() ? text : "";
      } else if (line.size() < MAX_LINE_BYTES) {
        line.write(bytes[i]);
      }
    }
  }

  /** Returns the first error of each name since the last call. */
  synchronized Map<String, String> drain() {
    recordPending("");
    Map<String, String> drained = new LinkedHashMap<>(found);
    found.clear();
    return drained;
  }

  private void recordPending(String nextLine) {
    if (pending.isEmpty()) {
      return;
    }
    String text = pending + "\n" + nextLine;
    Matcher event = EVENT.matcher(pending);
    Matcher exception = EXCEPTION.matcher(text);
    if (event.find()) {
      found.putIfAbsent(event.group(1), text);
    } else {
      found.putIfAbsent(exception.find() ? exception.group(1) : pending, text);
    }
    pending = "";
  }

  private static Pattern errorLines() {
    try (InputStream file = LoggedErrors.class.getResourceAsStream("/error-lines.txt")) {
      String text = new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8);
      return Pattern.compile(text.lines().collect(Collectors.joining("|")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
