package io.blipmq.system;

import static java.util.stream.Collectors.toSet;

import java.util.Arrays;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the tests in a release's Python or JavaScript file that today's file has word for word. */
final class RepeatedTests {
  /** A test with its decorators, and with the lines that are indented below it. */
  private static final Pattern TEST =
      Pattern.compile(
          """
          (?mx) ^(?<indent>\\ *) (?:@.*\\n\\ *)*+
          (?: (?:async\\ )?def\\ (?<python>test_) | (?<javascript>\\w*[tT]est\\(\\s*') ) .*\\n
          (?: \\n*+ \\k<indent>\\ .*\\n )*+
          (?: \\k<indent>[})].*\\n )?
          """);

  private static final Pattern IMPORT = Pattern.compile("(?m)^(?:import|from) .*\\n");

  private RepeatedTests() {}

  /**
   * Returns the released text with those tests switched off. The first test always stays, so that
   * the file's imports and set-up run. All tests stay if the code around them has changed.
   */
  static String switchOff(String released, String today) {
    if (!sharedCode(today).containsAll(sharedCode(released))) {
      return released;
    }
    Set<String> todays = TEST.matcher(today).results().map(MatchResult::group).collect(toSet());
    int first = TEST.matcher(released).results().mapToInt(MatchResult::start).min().orElse(0);
    return TEST.matcher(released)
        .replaceAll(test -> {
          boolean repeats = test.start() > first && todays.contains(test.group());
          return Matcher.quoteReplacement(repeats ? switchedOff(test) : test.group());
        });
  }

  private static String switchedOff(MatchResult test) {
    boolean isPython = test.group("python") != null;
    int at = test.start(isPython ? "python" : "javascript") - test.start();
    return new StringBuilder(test.group())
        .insert(at, isPython ? "repeated_" : "false && ")
        .toString();
  }

  /** Returns the paragraphs outside of tests and imports. */
  private static Set<String> sharedCode(String file) {
    String code = IMPORT.matcher(TEST.matcher(file).replaceAll("\n")).replaceAll("");
    return Arrays.stream(code.split("\n\n+", -1))
        .map(String::strip)
        .filter(paragraph -> !paragraph.isEmpty())
        .collect(toSet());
  }
}
