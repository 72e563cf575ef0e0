package io.blipmq.server.config;

import java.util.List;

/** The problems in a list of tables, each with its line. */
final class WrongEntriesException extends RuntimeException {
  private static final long serialVersionUID = 1;

  @SuppressWarnings("serial") // never serialized
  private final List<Problem> problems;

  /**
   * One problem.
   *
   * @param line counted from 1; 0 if the source has no lines
   */
  record Problem(int line, String what) {}

  WrongEntriesException(List<Problem> problems) {
    super(problems.toString());
    this.problems = List.copyOf(problems);
  }

  List<Problem> problems() {
    return problems;
  }
}
