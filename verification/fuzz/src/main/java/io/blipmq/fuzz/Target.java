package io.blipmq.fuzz;

import java.io.IOException;
import java.util.List;

/** A parser, its seed inputs, and the properties that hold for every input. Stateless. */
interface Target {
  /** Returns the inputs from which the fuzzer starts. */
  List<byte[]> seeds(Seeds repository) throws IOException;

  /**
   * Checks one input. Any exception or error is a finding.
   *
   * @return whether the parser accepted the input
   */
  boolean check(byte[] input);
}
