package io.blipmq.benchmarks;

import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Parses a command-line argument that selects constants of an enum. */
public final class Names {
  private Names() {}

  /**
   * Returns the constants in a comma-separated list, or all of them if the list is empty.
   *
   * @param alias gives a second name by which a constant can be selected
   * @throws IllegalArgumentException if a name is unknown
   */
  public static <E extends Enum<E>> List<E> select(
      String names, E[] all, Function<E, String> alias) {
    if (names.isEmpty()) {
      return List.of(all);
    }
    return Pattern.compile(",").splitAsStream(names).map(name -> find(name, all, alias)).toList();
  }

  private static <E extends Enum<E>> E find(String name, E[] all, Function<E, String> alias) {
    for (E constant : all) {
      if (constant.name().equals(name) || alias.apply(constant).equals(name)) {
        return constant;
      }
    }
    throw new IllegalArgumentException("unknown name " + name + "; use " + Arrays.toString(all));
  }
}
