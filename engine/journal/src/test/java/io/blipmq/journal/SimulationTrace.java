package io.blipmq.journal;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Selects the seeds of a run, and prints what happens when seeds are replayed.
 *
 * <p>{@code -Dblipmq.digests=true} prints one line for each history, with a digest of its trace and
 * one of the records that it writes to disk. A change that keeps the engine's behavior keeps both.
 * So a trace must not show anything that differs between runs.
 */
public final class SimulationTrace {
  private static final boolean ON = System.getProperty("blipmq.seed") != null;

  private static final boolean DIGESTS = Boolean.getBoolean("blipmq.digests");
  private static final long START_MILLIS = System.currentTimeMillis();
  private static final ThreadLocal<CRC32C> SAID = ThreadLocal.withInitial(CRC32C::new);
  private static final ThreadLocal<CRC32C> WRITTEN = ThreadLocal.withInitial(CRC32C::new);

  /** The journal times its syncs with the real clock. */
  private static final Pattern MEASURED = Pattern.compile("sync\\w*Nanos=[0-9]+");

  private SimulationTrace() {}

  /** Runs a history on this thread, and prints its digests if they are wanted. */
  public static void digesting(String name, Runnable history) {
    SAID.remove();
    WRITTEN.remove();
    history.run();
    if (DIGESTS) {
      System.out.println(
          "digest %s trace=%08x journal=%08x"
              .formatted(name, SAID.get().getValue(), WRITTEN.get().getValue()));
    }
  }

  static void written(long position, byte[] bytes) {
    if (DIGESTS) {
      WRITTEN.get().update(ByteBuffer.allocate(Long.BYTES).putLong(position).array());
      WRITTEN.get().update(RepeatableBytes.of(bytes, START_MILLIS));
    }
  }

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
    if (DIGESTS) {
      String line = MEASURED.matcher(format.formatted(arguments)).replaceAll("") + "\n";
      SAID.get().update(line.getBytes(StandardCharsets.UTF_8));
    }
  }
}
