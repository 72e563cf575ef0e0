package io.blipmq.cli.messages;

import io.blipmq.api.internal.SavedText;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.Lines;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Warns once if lines that are published byte for byte look like a text file from Windows. One
 * thread.
 */
final class TextNotice {
  private static final byte[] UTF_8_MARK = "\uFEFF".getBytes(StandardCharsets.UTF_8);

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
    List<String> found = found(Arrays.copyOfRange(line.array(), line.start(), end));
    if (!found.isEmpty()) {
      warned = true;
      blipmq.warn(
          "line %d has %s; publishing the bytes as they are; add --text to read the file as text"
              .formatted(line.number(), String.join(" and ", found)));
    }
  }

  private static List<String> found(byte[] line) {
    Charset charset = SavedText.charset(line);
    if (!charset.equals(StandardCharsets.UTF_8)) {
      return List.of("the encoding " + charset);
    }
    List<String> found = new ArrayList<>();
    if (Arrays.equals(Arrays.copyOf(line, UTF_8_MARK.length), UTF_8_MARK)) {
      found.add("a byte order mark");
    }
    if (new String(line, StandardCharsets.ISO_8859_1).indexOf('\r') >= 0) {
      found.add("a carriage return");
    }
    return found;
  }
}
