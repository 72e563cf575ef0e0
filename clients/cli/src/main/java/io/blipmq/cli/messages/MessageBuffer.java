package io.blipmq.cli.messages;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/**
 * Buffers output and flushes it at the end of a message. Another thread's warning to the same
 * terminal or file then cannot split a message whose output takes up to half the buffer. One
 * thread.
 */
final class MessageBuffer extends BufferedOutputStream {
  private static final int BYTES = 128 * 1024;

  MessageBuffer(OutputStream out) {
    super(out, BYTES);
  }

  /** Flushes if the buffer is more than half full. */
  void endMessage() throws IOException {
    if (count > BYTES / 2) {
      flush();
    }
  }
}
