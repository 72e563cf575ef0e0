package io.blipmq.compatibility;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The outcome of one step of a {@link Session}, reduced to what a program can rely on. */
final class Answer {
  /** The status of a Redis command that the broker does not have. */
  static final String UNKNOWN = "unknown command";

  /** The members whose values are compared; of all others, only the type is. */
  private static final Set<String> EXACT =
      Set.of(
          "ack_deadline_ms",
          "attempt",
          "catch_up_ms",
          "certain",
          "code",
          "cron",
          "duplicate",
          "encoding",
          "failures",
          "filter",
          "group",
          "keep_leases",
          "key",
          "last_error",
          "max_retries",
          "max_running",
          "messages",
          "next_due",
          "offset",
          "outcome",
          "partitions",
          "paused",
          "payload",
          "rate_limit",
          "rate_period_ms",
          "ref",
          "retried",
          "settled",
          "status",
          "topic",
          "zone");

  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"");

  private final String text;
  private final Set<String> facts = new TreeSet<>();
  private final Map<String, List<String>> values = new HashMap<>();

  Answer(String status, String text) {
    this.text = text;
    facts.add(status);
  }

  /** Adds the members of those lines that are JSON objects. */
  Answer withJson(String prefix, String lines) {
    lines
        .lines()
        .filter(line -> line.startsWith("{") && line.endsWith("}"))
        .forEach(line -> add(prefix, "", JsonMapper.shared().readTree(line)));
    return this;
  }

  /** Adds the names, types and labels of a page for Prometheus. */
  Answer withMetrics() {
    for (String line : text.lines().toList()) {
      if (line.startsWith("# TYPE ")) {
        facts.add(line.substring("# TYPE ".length()));
      } else if (!line.startsWith("#")) {
        String name = line.replaceFirst("[{ ].*", "");
        for (Matcher label = LABEL.matcher(line); label.find(); ) {
          facts.add(name + " by " + label.group(1));
        }
      }
    }
    return this;
  }

  private void add(String path, String member, JsonNode node) {
    if (node.isObject()) {
      node.properties()
          .forEach(each -> add(path + "." + each.getKey(), each.getKey(), each.getValue()));
    } else if (node.isArray()) {
      facts.add(path + " array");
      node.forEach(each -> add(path + "[]", member, each));
    } else if (!node.isNull()) {
      facts.add(path + " " + node.getNodeType().name().toLowerCase(Locale.ROOT));
      values.computeIfAbsent(member, _ -> new ArrayList<>()).add(node.asString());
      // Which topics a diagnosis names depends on figures, such as their share of the memory.
      if (EXACT.contains(member) && (!path.contains(".findings") || member.equals("code"))) {
        facts.add(path + " = " + node);
      }
    }
  }

  /** Whether the command line or the request was understood. */
  boolean understood() {
    return !facts.contains("exit 2") && !facts.contains(".code = 400") && !facts.contains(UNKNOWN);
  }

  String text() {
    return text;
  }

  Set<String> facts() {
    return facts;
  }

  /** The values of the JSON members, by name, in the order of the answer. */
  Map<String, List<String>> values() {
    return values;
  }
}
