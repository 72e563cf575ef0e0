package io.blipmq.server.log;

import io.blipmq.api.internal.Supervisor;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;

/**
 * Writes the log on its own thread, so that a reader that has stopped does not stop the broker.
 * Each call of {@code write} is one line. Any thread.
 *
 * <ul>
 *   <li>While the reader keeps up, a caller waits until its line is written, so that even a crash
 *       loses none.
 *   <li>Once the reader is behind, lines wait in a buffer, and callers go on.
 *   <li>When the buffer is full, callers wait as long as the reader makes progress.
 *   <li>If it makes none, their lines are dropped. A notice takes their place in the log.
 * </ul>
 */
final class LogOutput extends OutputStream {
  static final int BUFFER_BYTES = 1 << 20;

  /** A pipe takes this much at once, so each piece of a long line shows progress. */
  private static final int PIECE_BYTES = 4_096;

  /** A reader that takes longer for one line is behind. */
  private static final long PROMPT_NANOS = 50_000_000;

  private final OutputStream target;
  private final long patienceNanos;
  private final LongFunction<String> notice;

  // Guarded by this. A line stays in the queue until it is written.
  private final ArrayDeque<Line> queue = new ArrayDeque<>();
  private long queuedBytes;
  private boolean behind;
  private boolean dropping;
  private boolean closed;
  private long droppedLines;

  /** When the writer began its current piece. */
  private volatile long progressNanos = System.nanoTime();

  /** Lines that a failed write has lost since the last notice. Writer only. */
  private long failedLines;

  private static final class Line {
    final byte[] bytes;

    /** How many lines were dropped right after this one. */
    long droppedAfter;

    Line(byte[] bytes) {
      this.bytes = bytes;
    }
  }

  private LogOutput(OutputStream target, Duration patience, LongFunction<String> notice) {
    this.target = target;
    this.patienceNanos = patience.toNanos();
    this.notice = notice;
  }

  /**
   * Starts the writer.
   *
   * @param patience how long a reader may take nothing before lines are dropped
   * @param notice returns the line that stands for a number of dropped lines
   */
  static LogOutput open(OutputStream target, Duration patience, LongFunction<String> notice) {
    LogOutput output = new LogOutput(target, patience, notice);
    var ignored = Supervisor.start("blipmq-log", Supervisor.duty("log", output::run));
    return output;
  }

  synchronized long droppedLines() {
    return droppedLines;
  }

  @Override
  public void write(int value) {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public synchronized void write(byte[] bytes, int from, int length) {
    dropping = dropping || !awaitReader(() -> queuedBytes < BUFFER_BYTES, patienceNanos);
    if (dropping) {
      droppedLines++;
      queue.getLast().droppedAfter++;
      return;
    }
    queue.add(new Line(Arrays.copyOfRange(bytes, from, from + length)));
    queuedBytes += length;
    notifyAll();
    behind = behind || !await(queue::isEmpty, PROMPT_NANOS);
  }

  /** Waits for the remaining lines as long as they are being read, with twice the patience. */
  @Override
  public synchronized void close() {
    progressNanos = System.nanoTime();
    awaitReader(queue::isEmpty, 2 * patienceNanos);
    closed = true;
    notifyAll();
  }

  /** Waits for a condition; returns false if the reader has taken nothing for that long. */
  private boolean awaitReader(BooleanSupplier condition, long silenceNanos) {
    while (System.nanoTime() - progressNanos < silenceNanos) {
      if (await(condition, PROMPT_NANOS)) {
        return true;
      }
    }
    // The writer gets another moment, in case the whole process was suspended.
    return await(condition, PROMPT_NANOS);
  }

  /** Waits for a condition, and returns it. An interrupt is kept for the caller. */
  private synchronized boolean await(BooleanSupplier condition, long nanos) {
    boolean interrupted = false;
    long began = System.nanoTime();
    long left = nanos;
    while (left > 0 && !condition.getAsBoolean()) {
      try {
        TimeUnit.NANOSECONDS.timedWait(this, left);
      } catch (InterruptedException e) {
        interrupted = true;
      }
      left = nanos - (System.nanoTime() - began);
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return condition.getAsBoolean();
  }

  private void run() {
    while (await(() -> closed || !queue.isEmpty(), Long.MAX_VALUE)) {
      Line line;
      synchronized (this) {
        line = queue.peek();
      }
      if (line == null) {
        return;
      }
      if (failedLines > 0 && send(noticeOf(failedLines))) {
        failedLines = 0;
      }
      finish(send(line.bytes));
    }
  }

  /** Removes the first line, and puts the notice of the lines dropped after it in its place. */
  private synchronized void finish(boolean written) {
    Line line = queue.remove();
    queuedBytes -= line.bytes.length;
    if (!written) {
      droppedLines++;
      failedLines += 1 + line.droppedAfter;
    } else if (line.droppedAfter > 0) {
      queue.addFirst(new Line(noticeOf(line.droppedAfter)));
      queuedBytes += queue.getFirst().bytes.length;
    }
    progressNanos = System.nanoTime();
    dropping = false;
    behind &= !queue.isEmpty();
    notifyAll();
  }

  private byte[] noticeOf(long lines) {
    return notice.apply(lines).getBytes(StandardCharsets.UTF_8);
  }

  /** Returns false if the write fails, as it does on a closed pipe or a full disk. */
  private boolean send(byte[] bytes) {
    try {
      for (int at = 0; at < bytes.length; at += PIECE_BYTES) {
        progressNanos = System.nanoTime();
        target.write(bytes, at, Math.min(PIECE_BYTES, bytes.length - at));
      }
      return true;
    } catch (IOException | RuntimeException | Error e) {
      return false;
    }
  }
}
