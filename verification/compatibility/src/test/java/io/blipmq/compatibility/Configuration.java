package io.blipmq.compatibility;

import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Loads settings one at a time, and starts nothing. A setting is {@code file KEY = VALUE}, {@code
 * environment NAME=VALUE}, or {@code with KEY=VALUE} for a key that the others need.
 */
final class Configuration {
  /** The subject of variables that are accepted and set nothing. */
  static final String NO_KEY = "no key";

  private static final String FILE = "file ";
  private static final String ENVIRONMENT = "environment ";
  private static final String WITH = "with ";

  private Configuration() {}

  /**
   * Lists the settings that are accepted: for each key of docs/configuration.md, every name with a
   * usual value, and its first name with its limits and choices.
   *
   * @param samples values for keys whose default is empty, and further settings
   */
  static List<Facts> describe(String page, List<Facts> samples, Path folder) throws IOException {
    List<Facts> all = new ArrayList<>();
    String table = "";
    for (String section : page.substring(page.indexOf("<!-- keys")).split("\n(?=##)", -1)) {
      String heading = section.lines().findFirst().orElse("");
      if (heading.startsWith("## ")) {
        table = heading.replaceAll("\\W", "");
      } else if (heading.startsWith("### ")) {
        String key = table + "." + heading.substring("### ".length());
        all.add(accepted(key, candidates(key, section, sample(key, samples)), folder));
      }
    }
    all.add(accepted(NO_KEY, sample(NO_KEY, samples), folder));
    return all;
  }

  private static Set<String> sample(String key, List<Facts> samples) {
    Set<String> lines = new TreeSet<>();
    samples.stream()
        .filter(sample -> sample.subject().equals(key))
        .forEach(sample -> lines.addAll(sample.lines()));
    return lines;
  }

  private static Set<String> candidates(String key, String section, Set<String> sample) {
    Set<String> settings = new TreeSet<>(sample);
    settings.removeIf(line -> line.startsWith("value "));
    String value =
        sample.stream()
            .filter(line -> line.startsWith("value "))
            .map(line -> line.substring("value ".length()))
            .findFirst()
            .orElseGet(() -> find(section, "default", "`(.*?)`").getFirst());
    if (value.equals("[]") || value.equals("\"\"")) {
      throw new IllegalStateException("add a value for " + key + " to scenario/configuration.txt");
    }
    List<String> names = new ArrayList<>(List.of(key));
    find(section, "also called", "`(.*?)`")
        .forEach(name -> names.add(key.replaceFirst("\\w+$", name)));
    names.addAll(find(section, "in a file without tables", "`(.*?)`"));
    names.forEach(name -> settings.add(FILE + name + " = " + value));
    Set<String> variables = new TreeSet<>(find(section, "environment", "`(.*?)`"));
    variables.add("BLIPMQ_" + key.replace('.', '_').toUpperCase(Locale.ROOT));
    for (String variable : variables) {
      settings.add(ENVIRONMENT + variable + "=" + value.replaceAll("[\"\\[\\]]", ""));
    }
    find(section, "takes", "((?<=from |to )\\d+|\"[a-z_]+\")")
        .forEach(other -> settings.add(FILE + key + " = " + other));
    return settings;
  }

  private static List<String> find(String section, String item, String regex) {
    return section
        .lines()
        .filter(line -> line.startsWith("- " + item + ":"))
        .flatMap(line -> Pattern.compile(regex).matcher(line).results())
        .map(match -> match.group(1))
        .toList();
  }

  private static Facts accepted(String key, Set<String> candidates, Path folder)
      throws IOException {
    var facts = new Facts(key, candidates);
    for (String setting : settings(facts)) {
      try {
        load(setting, facts, folder);
      } catch (ConfigException refused) {
        facts.lines().remove(setting);
      }
    }
    if (settings(facts).isEmpty()) {
      throw new IllegalStateException("correct " + key + " in scenario/configuration.txt");
    }
    return facts;
  }

  static List<String> settings(Facts key) {
    return key.lines().stream().filter(line -> !line.startsWith(WITH)).toList();
  }

  static ServerConfig load(String setting, Facts key, Path folder)
      throws IOException, ConfigException {
    Map<String, String> options = new HashMap<>();
    key.lines().stream()
        .filter(line -> line.startsWith(WITH))
        .forEach(line -> options.putAll(pair(line.substring(WITH.length()))));
    if (setting.startsWith(ENVIRONMENT)) {
      Map<String, String> environment = pair(setting.substring(ENVIRONMENT.length()));
      return ServerConfig.load(Optional.empty(), environment, options);
    }
    Path file = Files.writeString(folder.resolve("one.toml"), setting.substring(FILE.length()));
    return ServerConfig.load(Optional.of(file), Map.of(), options);
  }

  private static Map<String, String> pair(String assignment) {
    int sign = assignment.indexOf('=');
    return Map.of(assignment.substring(0, sign), assignment.substring(sign + 1));
  }
}
