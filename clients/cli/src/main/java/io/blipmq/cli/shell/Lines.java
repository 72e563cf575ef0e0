package io.blipmq.cli.shell;

import java.io.IOException;
import java.io.InputStream;
import java.util.function.LongConsumer;

/**
 * Splits a stream of bytes at line feeds. Lines keep their exact bytes, so a carriage return before
 * the line feed belongs to the line. An empty line is a line of no bytes; the last one need not end
 * in a line feed. One thread.
 *
 * <p>{@code array()} stays as it is after {@link #next()} has moved on, so a message may keep it:
 * the lines of one chunk share it, and the next chunk gets an array of its own.
 */
public final class Lines {
  private static final int CHUNK_BYTES = 64 * 1024;

  private final InputStream in;
  private final int maxLineBytes;

  private byte[] array = new byte[CHUNK_BYTES];
  private int start;
  private int end;
  private int lineLength;
  private boolean ended;
  private long number;

  public Lines(InputStream in, int maxLineBytes) {
    this.in = in;
    this.maxLineBytes = maxLineBytes;
  }

  /**
   * Moves to the next line; false at the end of the stream. Waits for input.
   *
   * @throws CommandException if the line is longer than allowed
   */
  public boolean next() throws IOException {
    return nextThatFits(tooLong -> {
      throw new CommandException(
          ExitCode.FAILED,
          "line "
              + tooLong
              + " exceeds the message size limit of "
              + maxLineBytes
              + " bytes; split the data and send it with pubfile");
    });
  }

  /** Like {@link #next()}, but passes over each line that is too long, and reports its number. */
  public boolean nextThatFits(LongConsumer tooLong) throws IOException {
    if (number > 0) {
      start = Math.min(start + lineLength + 1, end);
    }
    int searched = 0;
    while (true) {
      int feed = lineFeed(start + searched);
      searched = feed - start;
      if (searched > maxLineBytes) {
        tooLong.accept(++number);
        discardLine();
        searched = 0;
      } else if (feed < end || ended) {
        return (feed < end || searched > 0) && line(searched);
      } else {
        fill();
      }
    }
  }

  /** Returns the index of the next line feed, or the end of the bytes that have been read. */
  private int lineFeed(int from) {
    int index = from;
    while (index < end && array[index] != '\n') {
      index++;
    }
    return index;
  }

  private void discardLine() throws IOException {
    start = lineFeed(start);
    while (start == end && !ended) {
      fill();
      start = lineFeed(start);
    }
    start = Math.min(start + 1, end);
  }

  /** Holds the line from {@link #start()} on; must not be changed. */
  public byte[] array() {
    return array;
  }

  public int start() {
    return start;
  }

  public int length() {
    return lineLength;
  }

  /** Returns the number of the current line, counted from 1. */
  public long number() {
    return number;
  }

  private boolean line(int length) {
    lineLength = length;
    number++;
    return true;
  }

  private void fill() throws IOException {
    if (end == array.length) {
      int kept = end - start;
      byte[] next = new byte[Math.max(CHUNK_BYTES, kept * 2)];
      System.arraycopy(array, start, next, 0, kept);
      array = next;
      start = 0;
      end = kept;
    }
    int count = in.read(array, end, array.length - end);
    if (count < 0) {
      ended = true;
    } else {
      end += count;
    }
  }
}
