package io.blipmq.cli.top;

/** A line of a full screen. */
record StyledLine(Style style, String text) {
  /** The style of a line, with ANSI codes that every terminal supports. */
  enum Style {
    PLAIN("0"),
    BOLD("1"),
    BAR("7"),
    ERROR("1;31"),
    WARNING("33"),
    FAINT("2");

    private final String code;

    Style(String code) {
      this.code = code;
    }
  }

  static StyledLine plain(String text) {
    return new StyledLine(Style.PLAIN, text);
  }

  /** Returns the line with its ANSI codes, cut to the width. A bar is padded to the width. */
  String painted(int width) {
    int shown = text.codePointCount(0, text.length());
    String line = shown <= width ? text : text.substring(0, text.offsetByCodePoints(0, width));
    String rest = style == Style.BAR ? " ".repeat(Math.max(0, width - shown)) : "";
    // After a full line, the cursor is still on the last column, and clearing would erase it.
    String clear = shown + rest.length() < width ? "\u001b[0m\u001b[K" : "\u001b[0m";
    return "\u001b[0;" + style.code + "m" + line + rest + clear;
  }
}
