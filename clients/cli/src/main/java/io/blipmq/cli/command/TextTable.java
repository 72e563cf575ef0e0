package io.blipmq.cli.command;

import io.blipmq.api.internal.Printable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A text table. The first column is aligned left, and the others right. Control characters in cells
 * are escaped, so that each row is one line.
 */
public final class TextTable {
  private static final int TERMINAL = 80;
  private static final int MIN_NAME = 12;
  private static final String GAP = "  ";
  private static final String UNITS = " KMGTPE";

  private final List<String[]> rows = new ArrayList<>();
  private boolean endsInText;

  public TextTable(String... heads) {
    rows.add(heads);
  }

  /** Aligns the last column left and leaves it unpadded, for sentences. */
  public TextTable endingInText() {
    endsInText = true;
    return this;
  }

  /** A number of bytes, rounded, in at most five characters: 950, 1.5K, 64M. */
  public static String bytes(long bytes) {
    double value = bytes;
    int unit = 0;
    while (value >= 1_000 && unit < UNITS.length() - 1) { // four digits would not be shorter
      value /= 1 << 10;
      unit++;
    }
    return unit == 0
        ? Long.toString(bytes)
        : String.format(Locale.ROOT, value < 10 ? "%.1f%c" : "%.0f%c", value, UNITS.charAt(unit));
  }

  /** Adds a row, which must have one cell for each heading. */
  public void row(Object... cells) {
    String[] texts = new String[cells.length];
    for (int i = 0; i < cells.length; i++) {
      texts[i] = Printable.of(cells[i].toString());
    }
    rows.add(texts);
  }

  /**
   * The table as lines.
   *
   * @param terminal whether a name that is too long for the screen may get a line of its own
   */
  public String text(boolean terminal) {
    int[] widths = new int[rows.getFirst().length];
    int others = 0;
    for (int i = 1; i < widths.length; i++) {
      widths[i] = width(i, Integer.MAX_VALUE);
      others += GAP.length() + widths[i];
    }
    // A break helps only where the other columns leave room for most names.
    boolean breaks = terminal && TERMINAL - others >= MIN_NAME;
    widths[0] = width(0, breaks ? TERMINAL - others : TERMINAL);
    var text = new StringBuilder();
    for (String[] row : rows) {
      text.append(row[0]);
      int used = row[0].length();
      if (breaks && used > widths[0]) {
        text.append('\n');
        used = 0;
      }
      text.repeat(' ', Math.max(0, widths[0] - used));
      for (int i = 1; i < widths.length; i++) {
        if (!endsInText || i < widths.length - 1) {
          text.append(GAP).repeat(' ', widths[i] - row[i].length()).append(row[i]);
        } else if (!row[i].isEmpty()) {
          text.append(GAP).append(row[i]);
        }
      }
      text.append('\n');
    }
    return text.toString();
  }

  /** Returns the width of a column's widest cell, ignoring cells wider than the limit. */
  private int width(int column, int most) {
    return rows.stream()
        .mapToInt(row -> row[column].length())
        .filter(length -> length <= most)
        .max()
        .orElse(0);
  }
}
