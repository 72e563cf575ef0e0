package io.blipmq.cli.storage;

import io.blipmq.wire.JsonWriter;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/**
 * Buffers lines for standard output. It is flushed on close, so the output ends with a whole line
 * unless the process is killed. One thread.
 */
final class LineOutput implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 * 1024;

  private final OutputStream out;

  LineOutput(OutputStream out) {
    this.out = new BufferedOutputStream(out, BUFFER_BYTES);
  }

  /** Prints a line; an error comes out of {@link #close}, or as an unchecked one here. */
  void print(JsonWriter line) {
    try {
      line.writeLineTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Prints text, which must end with a line feed. */
  void print(String text) {
    try {
      out.write(text.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() throws IOException {
    out.flush();
  }
}
