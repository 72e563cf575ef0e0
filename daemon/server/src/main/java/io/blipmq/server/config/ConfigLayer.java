package io.blipmq.server.config;

import io.blipmq.api.Units;
import io.blipmq.api.internal.HostPort;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One source of settings: the file, one kind of environment variables, or the command line. Within
 * a layer a key can be set in two spellings, but not to two values; a later layer simply wins.
 */
final class ConfigLayer {
  /**
   * Keys are constants, and hashing by identity avoids bootstrapping a record's hashCode at
   * start-up.
   */
  private final IdentityHashMap<ConfigKey<?>, Setting<?>> settings = new IdentityHashMap<>();

  private final List<String> problems;

  private ConfigLayer(List<String> problems) {
    this.problems = problems;
  }

  /** Reads the layer of a file, and adds its mistakes to the problems. */
  static ConfigLayer ofFile(Path file, List<String> problems) {
    ConfigLayer layer = new ConfigLayer(problems);
    try {
      for (RawEntry entry : ConfigFile.read(file)) {
        layer.take(file, entry);
      }
    } catch (ConfigException e) {
      problems.addAll(e.problems());
    }
    return layer.complete();
  }

  /** Reads the layer of variables without a prefix, such as {@code PORT}. */
  static ConfigLayer ofShortNames(Map<String, String> environment, List<String> problems) {
    ConfigLayer layer = new ConfigLayer(problems);
    for (ConfigKey<?> key : ConfigKeys.all()) {
      layer.takeVariable(key, key.shortEnvironmentName(), environment);
    }
    return layer.complete();
  }

  /**
   * Reads the layer of prefixed variables, such as {@code BLIPMQ_SERVER_PORT} and {@code
   * BLIPMQ_PORT}. An unknown one is reported as a problem or a warning.
   */
  static ConfigLayer ofOwnNames(
      Map<String, String> environment, List<String> problems, List<String> warnings) {
    ConfigLayer layer = new ConfigLayer(problems);
    List<String> known = new ArrayList<>();
    for (ConfigKey<?> key : ConfigKeys.all()) {
      for (String name : key.environmentNames()) {
        layer.takeVariable(key, name, environment);
        known.add(name);
      }
    }
    OwnVariables.reportUnknown(environment, known, problems, warnings);
    return layer.complete();
  }

  /** Reads the layer of command-line options, given by key path. */
  static ConfigLayer ofOptions(Map<String, String> options, List<String> problems) {
    return ofOptions(options, "command line", problems);
  }

  /** Reads a layer of options by key path; {@code origin} names their source in messages. */
  static ConfigLayer ofOptions(Map<String, String> options, String origin, List<String> problems) {
    ConfigLayer layer = new ConfigLayer(problems);
    options.forEach((path, text) -> {
      ConfigKeys.find(path)
          .ifPresentOrElse(
              key -> layer.takeText(key, origin, text),
              () -> problems.add(origin + ": " + unknown(path)));
    });
    return layer.complete();
  }

  /** Returns this layer's setting of the key, if it has one. */
  @SuppressWarnings("unchecked") // put() keeps key and value of one type
  <T> Optional<Setting<T>> get(ConfigKey<T> key) {
    return Optional.ofNullable((Setting<T>) settings.get(key));
  }

  private void take(Path file, RawEntry entry) {
    String origin = file + ":" + entry.line();
    try {
      ConfigKeys.find(entry.path())
          .ifPresentOrElse(
              key -> takeRaw(key, origin, entry.value()),
              () -> problems.add(origin + ": " + problemWith(file, entry)));
    } catch (WrongEntriesException e) {
      e.problems()
          .forEach(each ->
              problems.add(
                  "%s:%d: %s: %s"
                      .formatted(
                          file, Math.max(each.line(), entry.line()), entry.path(), each.what())));
    }
  }

  private static String problemWith(Path file, RawEntry entry) {
    if (entry.path().equals(ConfigKeys.AUTH_CERTIFICATE)) {
      return entry.path() + ": expected one table with publish, subscribe or both";
    }
    if (ConfigKeys.tables().contains(entry.path()) && ConfigFile.isYaml(file)) {
      return entry.path()
          + " is a table; write its keys indented below it, each with a colon and a plain space"
          + " (not a no-break space)";
    }
    if (ConfigKeys.tables().contains(entry.path())) {
      return "%s is a table, write [%s] and its keys below; got %s"
          .formatted(
              entry.path(),
              entry.path(),
              entry.value() instanceof RawValue.Text ? "a text" : entry.value().describe());
    }
    return unknown(entry.path());
  }

  /**
   * Describes an unknown key, and suggests the nearest key or table. Names in [auth] are not shown,
   * because they may be misplaced API keys.
   */
  private static String unknown(String path) {
    boolean secret = path.startsWith(ConfigKeys.AUTH_KEYS.table() + ".");
    List<String> names = new ArrayList<>(ConfigKeys.tables());
    ConfigKeys.all().forEach(key -> names.addAll(key.paths()));
    return (secret ? "unknown key in [auth]" : "unknown key \"" + Printable.of(path) + '"')
        + NearestName.of(path, names)
            .map(nearest -> "; the closest known key is " + described(nearest))
            .orElse("; docs/configuration.md lists all keys");
  }

  private static String described(String path) {
    return ConfigKeys.find(path)
        .map(key -> path + ", " + key.type().expected())
        .orElse("the table [" + path + "]");
  }

  private <T> void takeRaw(ConfigKey<T> key, String origin, RawValue raw) {
    if (raw instanceof RawValue.Text(var text) && !Units.inUnitOf(key.name(), text).equals(text)) {
      takeText(key, origin, text);
      return;
    }
    if (refusesPlaceholder(key, origin, raw)) {
      return;
    }
    key.type()
        .ofFile()
        .apply(raw)
        .ifPresentOrElse(value -> put(key, value, origin), () -> refuse(key, origin, raw));
  }

  private void takeVariable(ConfigKey<?> key, String name, Map<String, String> environment) {
    String text = name.isEmpty() ? "" : environment.getOrDefault(name, "");
    if (!text.isEmpty() && !OwnVariables.isServiceLink(name, text)) {
      takeText(key, "environment " + name, key.type().secret() ? text : bare(text));
    }
  }

  /** Removes the line end and the quotes that Docker keeps from an environment file. */
  private static String bare(String text) {
    return text.strip().replaceFirst("^([\"'])(.*)\\1$", "$2");
  }

  private <T> void takeText(ConfigKey<T> key, String origin, String text) {
    if (refusesPlaceholder(key, origin, new RawValue.Text(text))) {
      return;
    }
    try {
      key.type()
          .ofText()
          .apply(Units.inUnitOf(key.name(), text))
          .ifPresentOrElse(
              value -> put(key, value, origin), () -> refuse(key, origin, new RawValue.Text(text)));
    } catch (WrongEntriesException e) {
      e.problems()
          .forEach(each -> problems.add("%s: %s: %s".formatted(origin, key.path(), each.what())));
    }
  }

  private boolean refusesPlaceholder(ConfigKey<?> key, String origin, RawValue value) {
    Optional<String> problem = Placeholders.problem(key, value);
    problem.ifPresent(what -> problems.add("%s: %s: %s".formatted(origin, key.path(), what)));
    return problem.isPresent();
  }

  private void refuse(ConfigKey<?> key, String origin, RawValue got) {
    String shown = key.type().secret() ? "something else" : got.describe();
    String cause =
        got instanceof RawValue.Text(var text) && !key.type().secret()
            ? Units.problem(key.name(), text).map(why -> "; " + Printable.of(why)).orElse("")
            : "";
    problems.add(
        "%s: %s: expected %s, got %s%s"
            .formatted(origin, key.path(), key.type().expected(), shown, cause));
  }

  private <T> void put(ConfigKey<T> key, T value, String origin) {
    if (value instanceof HostPort address
        && !key.path().equals(ConfigKeys.CLUSTER_ADVERTISE.path())) {
      split(key, address, origin);
    } else {
      store(key, value, origin);
    }
  }

  private void split(ConfigKey<?> key, HostPort address, String origin) {
    address.port().ifPresent(port -> store(ConfigKeys.portOf(key), port, origin));
    store(key, address.withoutPort(), origin);
  }

  /** Makes an advertised port the listener's port, unless this layer gives the listener another. */
  private ConfigLayer complete() {
    get(ConfigKeys.CLUSTER_ADVERTISE)
        .ifPresent(advertised -> {
          int port = advertised.value().port().orElse(0);
          if (port == 0
              || get(ConfigKeys.SERVER_PORT).map(own -> own.value() == port).orElse(true)) {
            settings.remove(ConfigKeys.CLUSTER_ADVERTISE);
            split(ConfigKeys.CLUSTER_ADVERTISE, advertised.value(), advertised.origin());
          }
        });
    return this;
  }

  private void store(ConfigKey<?> key, Object value, String origin) {
    Setting<?> before = settings.putIfAbsent(key, new Setting<>(value, origin));
    if (before != null && !before.value().equals(value)) {
      problems.add(
          "%s: %s is set to a different value at %s; set it once"
              .formatted(origin, key.path(), before.origin()));
    }
  }
}
