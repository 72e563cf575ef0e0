package io.blipmq.cli.shell;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Detects that the reader of standard output has exited, as in {@code blipmq sub demo | head -1},
 * where there may never be another write that could fail. A daemon thread waits in the system call
 * {@code poll}, because Java itself can only test a pipe by writing to it.
 *
 * <pre>
 *   struct pollfd   0    4       6        8
 *                   | fd | events | revents |
 * </pre>
 */
final class ReaderWatch {
  /** The descriptor of standard output. */
  private static final int STDOUT = 1;

  private static final long POLLFD_BYTES = 8;
  private static final long EVENTS_AT = 4;
  private static final long REVENTS_AT = 6;
  private static final int POLLERR = 8;
  private static final int POLLHUP = 16;
  private static final int FOR_EVER = -1;

  /** The watch starts late, so that short commands need not load the foreign function API. */
  private static final long START_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private ReaderWatch() {}

  /** If standard output is a pipe, raises SIGPIPE on the interruption when its reader exits. */
  static void start(Interruption interruption) {
    if (Pipe.isStandardOutput()) {
      Thread.ofPlatform()
          .daemon()
          .name("blipmq-reader-watch")
          .start(() -> {
            LockSupport.parkNanos(START_DELAY_NANOS);
            if (awaitNoReader()) {
              interruption.raise(Interruption.SIGPIPE);
            }
          });
    }
  }

  /** Waits until the reader has exited. Returns false if the system cannot report that. */
  @SuppressWarnings("restricted") // the signature matches poll(2); the manifest allows it
  private static boolean awaitNoReader() {
    try (Arena arena = Arena.ofConfined()) {
      Linker linker = Linker.nativeLinker();
      MethodHandle poll =
          linker.downcallHandle(
              linker.defaultLookup().findOrThrow("poll"),
              FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT));
      MemorySegment stdout = arena.allocate(POLLFD_BYTES, JAVA_INT.byteAlignment());
      stdout.set(JAVA_INT, 0, STDOUT);
      stdout.set(JAVA_SHORT, EVENTS_AT, (short) 0); // poll always reports errors and hang-ups
      int ready = (int) poll.invokeExact(stdout, 1L, FOR_EVER);
      return ready == 1 && (stdout.get(JAVA_SHORT, REVENTS_AT) & (POLLERR | POLLHUP)) != 0;
    } catch (Throwable e) {
      return false; // no such function here, or native access is denied: the next write will tell
    }
  }
}
