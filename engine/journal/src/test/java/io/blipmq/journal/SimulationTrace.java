package io.blipmq.journal;

import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Selects the seeds of a run, and prints what happens when seeds are replayed. */
public final class SimulationTrace {
  private static final boolean ON = System.getProperty("blipmq.seed") != null;

  private SimulationTrace() {}

  /**
   * Returns those of {@code -Dblipmq.seed=N,…} or {@code -Dblipmq.seeds=FROM-TO}, or the first few.
   */
  public static LongStream seeds(int count) {
    if (ON) {
      return Stream.of(System.getProperty("blipmq.seed").split(",", -1))
          .mapToLong(Long::parseLong)
          .peek(seed -> say("seed %d", seed));
    }
    String[] ends = System.getProperty("blipmq.seeds", "0").split("-", 2);
    long from = Long.parseLong(ends[0]);
    return LongStream.rangeClosed(
            from, ends.length > 1 ? Long.parseLong(ends[1]) : from + count - 1)
        .parallel();
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation is not among this module's libraries
  public static void say(String format, @Nullable Object... arguments) {
    if (ON) {
      System.out.println(format.formatted(arguments));
    }
  }
}
