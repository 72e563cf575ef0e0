package io.blipmq.cli.top;

import io.blipmq.api.internal.Plural;
import io.blipmq.api.internal.Printable;
import io.blipmq.cli.command.FindingsText;
import io.blipmq.cli.command.TextTable;
import io.blipmq.cli.top.StyledLine.Style;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Renders {@code blipmq top}: a header with the broker's statistics, followed by topics, groups or
 * findings. It does not access the terminal. One thread.
 */
final class TopView {
  private static final int MAX_FINDINGS = 3;
  private static final String KEYS =
      "t topics  g groups  w what is wrong  s sort  / filter  p pause  q quit";

  private enum Page {
    TOPICS,
    GROUPS,
    FINDINGS
  }

  private final String address;
  private Page page = Page.TOPICS;
  private String prefix;
  private @Nullable StringBuilder typed;
  private boolean byName;
  private boolean paused;
  private int scrolled;
  private int height = 24;
  private @Nullable TopFigures figures;
  private String failure = "";

  TopView(String address, String prefix) {
    this.address = address;
    this.prefix = prefix;
  }

  TopFeed.Question question() {
    return new TopFeed.Question(prefix, byName);
  }

  void show(TopFigures arrived) {
    failure = "";
    if (!paused || figures == null) {
      figures = arrived;
    }
  }

  void fail(String reason) {
    failure = reason;
  }

  // ---- keys

  /** Handles a key. Returns false if the key quits. */
  boolean type(int key) {
    if (typed != null) {
      edit(typed, key);
      return true;
    }
    switch (key) {
      case 'q', 'Q' -> {
        return false;
      }
      case 't' -> open(Page.TOPICS);
      case 'g' -> open(Page.GROUPS);
      case 'w' -> open(Page.FINDINGS);
      case 's' -> byName = !byName;
      case 'p', ' ' -> paused = !paused;
      case '/' -> typed = new StringBuilder(prefix);
      case FullScreen.UP, 'k' -> scrolled--;
      case FullScreen.DOWN, 'j' -> scrolled++;
      case FullScreen.PAGE_UP -> scrolled -= height / 2;
      case FullScreen.PAGE_DOWN -> scrolled += height / 2;
      default -> {}
    }
    return true;
  }

  private void open(Page other) {
    page = other;
    scrolled = 0;
  }

  private void edit(StringBuilder text, int key) {
    switch (key) {
      case FullScreen.ENTER, '\r' -> {
        prefix = text.toString();
        typed = null;
        scrolled = 0;
      }
      case FullScreen.ESCAPE -> typed = null;
      case FullScreen.BACKSPACE, '\b' ->
          text.setLength(text.isEmpty() ? 0 : text.offsetByCodePoints(text.length(), -1));
      default -> {
        if (key >= ' ') {
          text.appendCodePoint(key);
        }
      }
    }
  }

  // ---- lines

  /** Returns the header, topics and groups as plain text, for output that is not a terminal. */
  String text() {
    StringBuilder text = new StringBuilder();
    for (StyledLine line : head(80)) {
      text.append(line.text().stripTrailing()).append('\n');
    }
    for (Page each : List.of(Page.TOPICS, Page.GROUPS)) {
      text.append('\n');
      rows(each, 80).forEach(line -> text.append(line.text().stripTrailing()).append('\n'));
    }
    return text.toString();
  }

  /** Returns the current page, fitted to the screen's width and height. */
  List<StyledLine> lines(int width, int most) {
    height = most;
    List<StyledLine> lines = new ArrayList<>(head(width));
    List<StyledLine> rows = rows(page, width);
    lines.add(rows.getFirst());
    int room = Math.max(0, most - lines.size() - 1);
    scrolled = Math.clamp(scrolled, 0, Math.max(0, rows.size() - 1 - room));
    rows.stream().skip(1L + scrolled).limit(room).forEach(lines::add);
    while (lines.size() < most - 1) {
      lines.add(StyledLine.plain(""));
    }
    lines.add(foot());
    return lines;
  }

  private StyledLine foot() {
    if (typed != null) {
      return new StyledLine(
          Style.BAR, "Names begin with: " + typed + "_   Enter, or Esc to cancel");
    }
    if (!failure.isEmpty()) {
      return new StyledLine(Style.ERROR, Printable.of(failure));
    }
    return new StyledLine(paused ? Style.WARNING : Style.FAINT, paused ? "PAUSED  " + KEYS : KEYS);
  }

  private List<StyledLine> head(int width) {
    TopFigures now = figures;
    if (now == null) {
      return List.of(new StyledLine(Style.BAR, "BlipMQ at " + address), StyledLine.plain(""));
    }
    JsonNode stats = now.live().path("broker");
    List<StyledLine> lines = new ArrayList<>();
    lines.add(new StyledLine(Style.BAR, title(now, stats, width)));
    lines.add(
        StyledLine.plain(
            "in %s/s   out %s/s   lag %s   in flight %s   dropped %s"
                .formatted(
                    number(stats, "published_per_second"),
                    number(stats, "delivered_per_second"),
                    number(stats, "lag"),
                    number(stats, "in_flight"),
                    number(stats, "dropped"))));
    lines.add(StyledLine.plain(meters(now, stats, width)));
    findings(now.findings(), width, lines);
    return List.copyOf(lines);
  }

  private String title(TopFigures now, JsonNode stats, int width) {
    JsonNode broker = now.broker();
    String left =
        broker.has("version")
            ? "BlipMQ %s at %s, up %s"
                .formatted(
                    text(broker, "version"),
                    address,
                    TextTable.age(Duration.ofMillis(broker.path("uptime_ms").asLong(0))))
            : "BlipMQ at " + address;
    String right =
        Plural.of(stats.path("topics").asLong(0), "topic")
            + "  "
            + Plural.of(stats.path("connections").asLong(0), "connection");
    return left + " ".repeat(Math.max(2, width - left.length() - right.length())) + right;
  }

  private static String meters(TopFigures now, JsonNode stats, int width) {
    int each = width / 2 - 10;
    String memory =
        "memory "
            + TopTable.meter(
                stats.path("memory_bytes").asLong(0),
                stats.path("memory_limit_bytes").asLong(0),
                each);
    JsonNode journal = now.broker().path("journal");
    return journal instanceof MissingNode || journal.isNull()
        ? memory + "   no journal"
        : memory
            + "   journal "
            + TopTable.meter(
                journal.path("stored_bytes").asLong(0),
                journal.path("limit_bytes").asLong(0),
                each);
  }

  /** Adds the most severe findings, one line each. */
  private static void findings(JsonNode report, int width, List<StyledLine> lines) {
    int count = report.path("findings").size();
    if (count == 0) {
      lines.add(new StyledLine(Style.FAINT, "Nothing is wrong."));
      return;
    }
    int shown = count > MAX_FINDINGS ? MAX_FINDINGS - 1 : count;
    for (int i = 0; i < shown; i++) {
      JsonNode finding = report.path("findings").path(i);
      lines.add(new StyledLine(style(finding), cut("! " + text(finding, "title"), width)));
    }
    if (shown < count) {
      lines.add(StyledLine.plain("! and " + (count - shown) + " more; w shows them"));
    }
  }

  private static Style style(JsonNode finding) {
    return switch (text(finding, "severity")) {
      case "error" -> Style.ERROR;
      case "warning" -> Style.WARNING;
      default -> Style.PLAIN;
    };
  }

  /** Returns a page's heading line and rows. */
  private List<StyledLine> rows(Page which, int width) {
    TopFigures now = figures;
    if (now == null) {
      return List.of(StyledLine.plain(failure.isEmpty() ? "Connecting …" : ""));
    }
    return switch (which) {
      case TOPICS -> TopTable.topics(now.live().path("topics"), order("rate")).lines(width);
      case GROUPS ->
          now.groups().isMissingNode()
              ? List.of(new StyledLine(Style.BAR, "GROUPS"), StyledLine.plain("Not available."))
              : TopTable.groups(now.groups().path("groups"), order("lag")).lines(width);
      case FINDINGS -> findingLines(now.findings(), width);
    };
  }

  private String order(String otherwise) {
    return (byName ? "by name" : "by " + otherwise) + (prefix.isEmpty() ? "" : ", " + prefix + "…");
  }

  private static List<StyledLine> findingLines(JsonNode report, int width) {
    List<StyledLine> lines = new ArrayList<>();
    lines.add(new StyledLine(Style.BAR, "WHAT IS WRONG"));
    for (JsonNode finding : report.path("findings")) {
      lines.add(new StyledLine(style(finding), text(finding, "title")));
      List<String> words = new ArrayList<>(FindingsText.wrapped(text(finding, "why"), width - 2));
      words.addAll(FindingsText.wrapped(text(finding, "remedy"), width - 2));
      finding.path("actions").forEach(action -> words.add("$ " + text(action, "command")));
      words.forEach(line -> lines.add(StyledLine.plain("  " + line)));
      lines.add(StyledLine.plain(""));
    }
    if (lines.size() == 1) {
      lines.add(StyledLine.plain("Nothing."));
    }
    return lines;
  }

  private static String text(JsonNode node, String name) {
    return Printable.of(node.path(name).asString(""));
  }

  private static String cut(String text, int width) {
    return text.length() <= width ? text : text.substring(0, width - 1) + "…";
  }

  private static String number(JsonNode stats, String name) {
    return String.format(Locale.ROOT, "%,d", stats.path(name).asLong(0));
  }
}
