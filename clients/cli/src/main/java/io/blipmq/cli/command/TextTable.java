package io.blipmq.cli.command;

import io.blipmq.api.Units;
import io.blipmq.api.internal.Printable;
import io.blipmq.cli.shell.Shell;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * A text table. The first column is aligned left, and the others right. Control characters in cells
 * are escaped, so that each row in a pipe is one line.
 */
public final class TextTable {
  private static final int TERMINAL = 80;
  private static final int MIN_NAME = 12;
  private static final String GAP = "  ";
  private static final String UNITS = " KMGTPE";

  private final List<String[]> rows = new ArrayList<>();
  private boolean endsInText;
  private List<String> optional = List.of();

  public TextTable(String... heads) {
    rows.add(heads);
  }

  /** Aligns the last column left and leaves it unpadded, for sentences. */
  public TextTable endingInText() {
    endsInText = true;
    return this;
  }

  /** Names the columns that a narrow terminal may omit, the least useful first. */
  public TextTable withOptional(String... heads) {
    optional = List.of(heads);
    return this;
  }

  /** An age in its two largest units: {@code 3d 4h}. */
  public static String age(Duration age) {
    if (age.toDays() > 0) {
      return age.toDays() + "d " + age.toHoursPart() + "h";
    }
    if (age.toHours() > 0) {
      return age.toHours() + "h " + age.toMinutesPart() + "m";
    }
    return age.toMinutes() > 0
        ? age.toMinutes() + "m " + age.toSecondsPart() + "s"
        : age.toSeconds() + "s";
  }

  /** An age for a cell. A pipe gets one exact word, so that scripts can split rows at spaces. */
  public static String age(Duration age, Shell shell) {
    return shell.terminal() ? age(age) : Units.text(Duration.ofSeconds(age.toSeconds()));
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

  /** Returns the table for standard output: fitted to a terminal, and otherwise {@link #text()}. */
  public String text(Shell shell) {
    if (!shell.terminal()) {
      return text();
    }
    boolean fits = width(allColumns()) <= TERMINAL;
    int columns = fits ? 0 : shell.columns().getAsInt();
    return fitted(columns == 0 ? TERMINAL : columns);
  }

  /** Returns the table with all columns, and one line for each row. */
  public String text() {
    var text = new StringBuilder();
    int[] widths = widths(TERMINAL);
    List<Integer> columns = allColumns();
    for (String[] row : rows) {
      text.append(line(row, columns, widths)).append('\n');
    }
    return text.toString();
  }

  /**
   * Returns the table for a screen of this width. Until it fits, empty and optional columns are
   * left out, and then the widest columns move to a line below their row. A long name in the first
   * column gets a line above its row.
   */
  public String fitted(int screen) {
    List<Integer> shown = allColumns();
    for (int column : expendableColumns()) {
      if (width(shown) > screen) {
        shown.remove(Integer.valueOf(column));
      }
    }
    int[] widths = widths(Integer.MAX_VALUE);
    SortedSet<Integer> below = new TreeSet<>();
    while (width(shown) > screen && shown.size() > 1) {
      int widest =
          Collections.max(
              shown.subList(1, shown.size()).reversed(), Comparator.comparingInt(i -> widths[i]));
      if (widths[0] > widths[widest] && screen - (width(shown) - widths[0]) >= MIN_NAME) {
        break;
      }
      shown.remove(Integer.valueOf(widest));
      below.add(widest);
    }
    widths[0] = width(0, screen - (width(shown) - widths[0]));
    var text = new StringBuilder();
    for (int index = 0; index < rows.size(); index++) {
      String[] row = rows.get(index);
      String[] cells = row.clone();
      if (row[0].length() > widths[0]) {
        text.append(row[0]).append('\n');
        cells[0] = "";
      }
      text.append(line(cells, shown, widths).stripTrailing()).append('\n');
      if (index > 0) {
        text.append(linesBelow(row, below, screen));
      }
    }
    return text.toString();
  }

  private String line(String[] row, List<Integer> columns, int[] widths) {
    var line = new StringBuilder(row[0]).repeat(' ', Math.max(0, widths[0] - row[0].length()));
    for (int i : columns.subList(1, columns.size())) {
      if (!endsInText || i < row.length - 1) {
        line.append(GAP).repeat(' ', widths[i] - row[i].length()).append(row[i]);
      } else if (!row[i].isEmpty()) {
        line.append(GAP).append(row[i]);
      }
    }
    return line.toString();
  }

  private String linesBelow(String[] row, Set<Integer> columns, int screen) {
    var text = new StringBuilder();
    for (int i : columns) {
      String head = rows.getFirst()[i];
      if (!row[i].isEmpty()) {
        String cell = GAP + (head.isEmpty() ? "" : head + ": ") + row[i];
        int used = text.length() - text.lastIndexOf("\n") - 1;
        text.append(used > 0 && used + cell.length() > screen ? "\n" : "").append(cell);
      }
    }
    return text.isEmpty() ? "" : text + "\n";
  }

  private List<Integer> allColumns() {
    return new ArrayList<>(IntStream.range(0, rows.getFirst().length).boxed().toList());
  }

  private List<Integer> expendableColumns() {
    List<Integer> columns = allColumns();
    columns.removeIf(i -> i == 0 || rows.stream().skip(1).anyMatch(row -> !row[i].isEmpty()));
    optional.forEach(head -> columns.add(List.of(rows.getFirst()).indexOf(head)));
    return columns;
  }

  /** Returns the width of each column. The first ignores cells that are wider than the limit. */
  private int[] widths(int mostOfFirst) {
    return IntStream.range(0, rows.getFirst().length)
        .map(i -> width(i, i == 0 ? mostOfFirst : Integer.MAX_VALUE))
        .toArray();
  }

  private int width(List<Integer> columns) {
    return columns.stream().mapToInt(i -> GAP.length() + width(i, Integer.MAX_VALUE)).sum()
        - GAP.length();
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
