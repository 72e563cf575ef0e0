package io.blipmq.api.internal;

import java.util.HexFormat;

/**
 * Makes text from users safe for a terminal or a log. Control characters could set a terminal's
 * title, move its cursor or start a new line, and bidirectional overrides reorder the text that
 * follows them. They are written as JSON escapes. Stateless.
 */
public final class Printable {
  /** Leaves room for several names of the greatest length. */
  private static final int MAX_ERROR_CHARS = 8_192;

  private Printable() {}

  /** Returns the text on one line, with every unsafe character escaped. */
  public static String of(String text) {
    if (isSafe(text)) {
      return text;
    }
    StringBuilder printable = new StringBuilder();
    text.codePoints()
        .forEach(c -> printable.append(isUnsafe(c) ? escape(c) : Character.toString(c)));
    return printable.toString();
  }

  /** Returns text as the value of a key in a log line: quoted, unless it is a single plain word. */
  public static String value(String text) {
    boolean plain = !text.isEmpty() && text.chars().noneMatch(c -> " \"=\\".indexOf(c) >= 0);
    return plain ? of(text) : '"' + of(text.replace("\\", "\\\\").replace("\"", "\\\"")) + '"';
  }

  /** Returns at most {@code max} chars from the start of a text, and never half of a character. */
  public static String cut(String text, int max) {
    if (text.length() <= max) {
      return text;
    }
    return text.substring(0, Character.isHighSurrogate(text.charAt(max - 1)) ? max - 1 : max);
  }

  /** Returns about {@code max} chars of a text: its start and its end, around an ellipsis. */
  public static String abridge(String text, int max) {
    if (text.length() <= max) {
      return text;
    }
    int tail = text.length() - max / 2;
    return cut(text, max / 2)
        + "…"
        + text.substring(Character.isLowSurrogate(text.charAt(tail)) ? tail + 1 : tail);
  }

  /** Bounds an error's text, which may quote input of any size. Its remedy is at the end. */
  public static String error(String text) {
    return abridge(text, MAX_ERROR_CHARS);
  }

  /** Whether the text has no unsafe character. */
  public static boolean isSafe(String text) {
    return text.codePoints().noneMatch(Printable::isUnsafe);
  }

  /** Whether a character is a control, a line separator, or changes the direction of text. */
  public static boolean isUnsafe(int codePoint) {
    return Character.isISOControl(codePoint)
        || (codePoint >= 0x2028 && codePoint <= 0x202e)
        || (codePoint >= 0x2066 && codePoint <= 0x2069);
  }

  /** Returns the escape for an unsafe character. */
  public static String escape(int codePoint) {
    return switch (codePoint) {
      case '\n' -> "\\n";
      case '\t' -> "\\t";
      default -> "\\u" + HexFormat.of().toHexDigits((char) codePoint);
    };
  }
}
