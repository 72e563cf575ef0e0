package io.blipmq.server.config;

import java.util.List;

/** Reports all problems of an invalid configuration at once. */
public final class ConfigException extends Exception {
  private static final long serialVersionUID = 1;

  @SuppressWarnings("serial") // never serialized
  private final List<String> problems;

  ConfigException(List<String> problems) {
    super(String.join(System.lineSeparator(), problems));
    this.problems = List.copyOf(problems);
  }

  /** Returns one line per problem: where it was set, what is wrong, and what was expected. */
  public List<String> problems() {
    return problems;
  }
}
