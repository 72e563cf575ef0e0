package io.blipmq.cli.command;

import io.blipmq.api.internal.Printable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import tools.jackson.databind.JsonNode;

/** Formats the report of {@code explain} as text. Stateless. */
public final class FindingsText {
  private static final int WIDTH = 80;
  private static final String INDENT = "  ";

  private FindingsText() {}

  /** Returns whether any finding has the severity error. */
  public static boolean hasError(JsonNode report) {
    for (JsonNode finding : report.path("findings")) {
      if (finding.path("severity").asString("").equals("error")) {
        return true;
      }
    }
    return false;
  }

  /**
   * Formats a report as paragraphs.
   *
   * @param whole whether it covers the whole broker; an empty report then lists the checks that
   *     passed
   */
  public static String of(JsonNode report, boolean whole) {
    StringBuilder text = new StringBuilder();
    for (JsonNode finding : report.path("findings")) {
      text.append(text.isEmpty() ? "" : "\n");
      String severity = finding.path("severity").asString("");
      text.append(severity.equals("info") ? "" : severity.toUpperCase(Locale.ROOT) + ": ");
      text.append(Printable.of(finding.path("title").asString(""))).append('\n');
      paragraph(text, finding.path("why").asString(""));
      paragraph(text, finding.path("remedy").asString(""));
      for (JsonNode action : finding.path("actions")) {
        text.append(INDENT).append("$ ").append(Printable.of(action.path("command").asString("")));
        text.append('\n');
      }
    }
    int more = report.path("more").asInt(0) + report.path("more_findings").asInt(0);
    if (more > 0) {
      text.append("\nand ").append(more).append(" more\n");
    }
    if (text.isEmpty() && whole) {
      List<String> checked = new ArrayList<>();
      report.path("checked").forEach(one -> checked.add(one.asString("").replace('-', ' ')));
      return "Nothing is wrong. Checked: " + String.join(", ", checked) + ".\n";
    }
    return text.toString();
  }

  private static void paragraph(StringBuilder text, String words) {
    for (String line : wrapped(Printable.of(words), WIDTH - INDENT.length())) {
      text.append(INDENT).append(line).append('\n');
    }
  }

  /** Wraps text at a width. A longer word gets a line of its own. */
  public static List<String> wrapped(String words, int width) {
    List<String> lines = new ArrayList<>();
    StringBuilder line = new StringBuilder();
    for (String word : words.split(" ", -1)) {
      if (!line.isEmpty() && line.length() + 1 + word.length() > width) {
        lines.add(line.toString());
        line.setLength(0);
      }
      line.append(line.isEmpty() ? "" : " ").append(word);
    }
    if (!line.isEmpty()) {
      lines.add(line.toString());
    }
    return lines;
  }
}
