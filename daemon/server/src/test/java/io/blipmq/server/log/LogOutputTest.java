package io.blipmq.server.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class LogOutputTest {
  private static final int LINE_BYTES = 4_096;
  private static final int BUFFERED = LogOutput.BUFFER_BYTES / LINE_BYTES;

  private final Pipe pipe = new Pipe();

  /** Takes one line for each permit. */
  private static final class Pipe extends OutputStream {
    final Semaphore permits = new Semaphore(0);
    final List<String> lines = new CopyOnWriteArrayList<>();
    volatile boolean broken;

    @Override
    public void write(int value) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      if (broken) {
        throw new IOException("No space left on device");
      }
      permits.acquireUninterruptibly();
      lines.add(new String(bytes, from, length, UTF_8).strip());
    }
  }

  private LogOutput open(Duration patience) {
    return LogOutput.open(pipe, patience, lines -> "dropped " + lines);
  }

  private static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  private static void log(LogOutput output, List<String> lines) {
    for (String line : lines) {
      output.write((line + " ".repeat(LINE_BYTES)).getBytes(UTF_8), 0, LINE_BYTES);
    }
  }

  @Test
  void linesThatNobodyReadsAreDroppedCountedAndNamedInTheirPlace() {
    try (LogOutput output = open(Duration.ZERO)) {
      log(output, numbers(BUFFERED + 5_000));
      assertThat(output.droppedLines()).isEqualTo(5_000);

      pipe.permits.release(2);
      await().until(() -> pipe.lines.size() == 2);
      log(output, List.of("later"));
      pipe.permits.release(BUFFERED);

      await().until(() -> pipe.lines.contains("later"));
      assertThat(pipe.lines.subList(0, BUFFERED)).isEqualTo(numbers(BUFFERED));
      assertThat(pipe.lines).hasSize(BUFFERED + 2).endsWith("dropped 5000", "later");
    }
  }

  @Test
  void aSlowReaderGetsEveryLineEvenOfAnInterruptedThreadAndAtTheExit() throws Exception {
    LogOutput output = open(Duration.ofHours(1));
    Thread broker =
        Thread.ofPlatform()
            .start(() -> {
              Thread.currentThread().interrupt();
              log(output, numbers(3 * BUFFERED));
              output.close();
            });
    for (int i = 0; i < 6; i++) {
      await()
          .until(() ->
              pipe.permits.availablePermits() == 0
                  && broker.getState() == Thread.State.TIMED_WAITING);
      pipe.permits.release(BUFFERED / 2);
    }
    broker.join();

    assertThat(pipe.lines).isEqualTo(numbers(3 * BUFFERED));
    assertThat(output.droppedLines()).isZero();
    assertThat(broker.isInterrupted()).isTrue();
  }

  @Test
  void theExitDoesNotWaitForAReaderThatHasStopped() {
    try (LogOutput output = open(Duration.ZERO)) {
      log(output, numbers(3));
    }
    assertThat(pipe.lines).isEmpty();
    pipe.permits.release(3);
  }

  @Test
  void failedWritesAreCountedAndTheLogGoesOn() {
    try (LogOutput output = open(Duration.ofHours(1))) {
      pipe.broken = true;
      log(output, numbers(3));
      await().until(() -> output.droppedLines() == 3);
      pipe.broken = false;
      pipe.permits.release(2);
      log(output, List.of("later"));
    }
    assertThat(pipe.lines).containsExactly("dropped 3", "later");
  }
}
