package io.blipmq.gateway.connection;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Reads the idle time of the machine's processors. Any thread. */
final class IdleTime {
  private static final Path STAT = Path.of("/proc/stat");
  private static final int FIRST_LINE_BYTES = 256;
  private static final int IDLE = 4;
  private static final int WAITING_FOR_DISK = 5;
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private IdleTime() {}

  /**
   * Returns the total idle time of all processors since an arbitrary origin. If the system does not
   * report it, assumes that one processor is always idle.
   */
  static long nanos() {
    try (InputStream stat = Files.newInputStream(STAT)) {
      String begin = new String(stat.readNBytes(FIRST_LINE_BYTES), StandardCharsets.US_ASCII);
      // proc(5): cpu user nice system idle iowait …
      String[] fields = begin.split(" +", WAITING_FOR_DISK + 2);
      return (Long.parseLong(fields[IDLE]) + Long.parseLong(fields[WAITING_FOR_DISK])) * TICK_NANOS;
    } catch (IOException | RuntimeException e) {
      return System.nanoTime();
    }
  }
}
