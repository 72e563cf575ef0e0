package io.blipmq.cli.messages;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.Lines;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Warns once if lines that are published byte for byte look like a text file from Windows. One
 * thread.
 */
final class TextNotice {
  /** The byte order marks of UTF-8, UTF-16 and UTF-32. */
  private static final Pattern MARK =
      Pattern.compile("\\xEF\\xBB\\xBF|\\xFF\\xFE|\\x00*\\xFE\\xFF");

  private final Blipmq blipmq;
  private boolean warned;

  TextNotice(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  /** Checks the whole first line, and later lines only if they end in a carriage return. */
  void check(Lines line) {
    int end = line.start() + line.length();
    if (warned || (line.number() > 1 && (line.length() == 0 || line.array()[end - 1] != '\r'))) {
      return;
    }
    List<String> found =
        found(new String(line.array(), line.start(), line.length(), StandardCharsets.ISO_8859_1));
    if (!found.isEmpty()) {
      warned = true;
      blipmq.warn(
          "line %d has %s; publishing the bytes as they are; add --text to read the file as text"
              .formatted(line.number(), String.join(" and ", found)));
    }
  }

  private static List<String> found(String bytes) {
    List<String> found = new ArrayList<>();
    if (MARK.matcher(bytes).lookingAt()) {
      found.add("a byte order mark");
    }
    if (bytes.indexOf('\r') >= 0) {
      found.add("a carriage return");
    }
    return found;
  }
}
