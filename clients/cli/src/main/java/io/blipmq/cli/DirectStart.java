package io.blipmq.cli;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * {@code blipmq start} as it is written nearly always, read without picocli: no start-up cache of
 * the JVM takes picocli's classes, because of the age of their format, and to load them and all
 * commands is most of what a start would take. Whatever else stands on the line, mistakes and
 * {@code --help} included, is left to {@link StartCommand}, which is the same in all else.
 *
 * @param config the file of {@code --config}
 * @param settings the configuration keys that {@code --port} and {@code --addr} set
 * @param checkOnly whether {@code --check} is given
 */
record DirectStart(Optional<Path> config, Map<String, String> settings, boolean checkOnly) {
  private static final String CONFIG = "--config";
  private static final Map<String, String> KEYS =
      Map.of(CONFIG, CONFIG, "--port", "server.port", "--addr", "server.bind_addr");

  /** What the arguments ask for, if it is nothing but this. */
  static Optional<DirectStart> of(String... arguments) {
    if (arguments.length == 0 || !arguments[0].equals("start")) {
      return Optional.empty();
    }
    Map<String, String> values = new HashMap<>();
    boolean check = false;
    for (int i = 1; i < arguments.length; i++) {
      if (arguments[i].equals("--check") && !check) {
        check = true;
        continue;
      }
      String[] parts = arguments[i].split("=", 2);
      String key = KEYS.get(parts[0]);
      String value = parts.length == 2 ? parts[1] : ++i < arguments.length ? arguments[i] : "";
      if (key == null || !isPlain(value) || values.put(key, value) != null) {
        return Optional.empty();
      }
    }
    try {
      Optional<Path> file = Optional.ofNullable(values.remove(CONFIG)).map(Path::of);
      return Optional.of(new DirectStart(file, Map.copyOf(values), check));
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }

  private static boolean isPlain(String value) {
    return !value.isEmpty() && !value.startsWith("-");
  }
}
