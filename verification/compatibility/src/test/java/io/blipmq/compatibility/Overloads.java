package io.blipmq.compatibility;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds new overloads that keep a call with null or Mockito's any() from compiling. */
final class Overloads {
  private static final Pattern CALL = Pattern.compile("(\\w+)\\((.*)\\)");
  private static final Pattern TYPE_ARGUMENTS = Pattern.compile("<[^<>]*>");
  private static final Pattern REFERENCE = Pattern.compile("[^ ,]*[A-Z\\[.][^ ,]*");

  private Overloads() {}

  /** Lists the calls that fit one released signature, and several today; see {@link JavaApi}. */
  static List<String> ambiguous(List<Facts> released, List<Facts> today) {
    Map<String, Set<String>> now = byCall(today);
    return byCall(released).entrySet().stream()
        .filter(call -> call.getValue().size() == 1)
        .map(Map.Entry::getKey)
        .filter(call -> now.getOrDefault(call, Set.of()).size() > 1)
        .toList();
  }

  /** Groups the parameter lists that differ only in reference types. */
  private static Map<String, Set<String>> byCall(List<Facts> types) {
    Map<String, Set<String>> calls = new TreeMap<>();
    for (Facts type : types) {
      for (String fact : type.lines()) {
        Matcher signature = CALL.matcher(erased(fact));
        if (signature.find()) {
          String arguments = REFERENCE.matcher(signature.group(2)).replaceAll("_");
          String call = "%s.%s(%s)".formatted(type.subject(), signature.group(1), arguments);
          calls.computeIfAbsent(call, _ -> new TreeSet<>()).add(signature.group(2));
        }
      }
    }
    return calls;
  }

  private static String erased(String fact) {
    String shorter = TYPE_ARGUMENTS.matcher(fact).replaceAll("");
    return shorter.equals(fact) ? fact : erased(shorter);
  }
}
