package io.blipmq.cluster;

import java.nio.ByteBuffer;

/**
 * What one node asks another. Of a copy of a journal, {@link Begin} comes first; its answer is
 * {@link RemoteSnapshot}'s to read.
 *
 * <pre>
 *   0      1           9           13           21
 *   +------+-----------+-----------+------------+
 *   | kind | snapshot  |   file    |  position  |     big-endian, as far as the kind has them
 *   +------+-----------+-----------+------------+
 * </pre>
 */
sealed interface Question {
  /**
   * Who are you, and how are you? Answered by an {@link Introduction}.
   *
   * @param detailed sent as one more byte, which older nodes neither send nor read
   */
  record Introduce(boolean detailed) implements Question {}

  /** Your journal, as it is now. */
  record Begin() implements Question {}

  /** What a file has from there on. */
  record Read(long snapshot, int file, long position) implements Question {}

  /** The SHA-256 of a file. */
  record Digest(long snapshot, int file) implements Question {}

  /** That is all. */
  record End(long snapshot) implements Question {}

  /** Its bytes. */
  default ByteBuffer encode() {
    ByteBuffer bytes = ByteBuffer.allocate(1 + 2 * Long.BYTES + Integer.BYTES);
    switch (this) {
      case Introduce introduce ->
          bytes.put(introduce.detailed ? new byte[] {1, 1} : new byte[] {1});
      case Begin ignored -> bytes.put((byte) 2);
      case Read read ->
          bytes.put((byte) 3).putLong(read.snapshot).putInt(read.file).putLong(read.position);
      case Digest digest -> bytes.put((byte) 4).putLong(digest.snapshot).putInt(digest.file);
      case End end -> bytes.put((byte) 5).putLong(end.snapshot);
    }
    return bytes.flip();
  }

  /**
   * Reads one.
   *
   * @throws IllegalArgumentException if it is none, or that of a newer BlipMQ
   * @throws java.nio.BufferUnderflowException if it is not complete
   */
  static Question decode(ByteBuffer question) {
    ByteBuffer bytes = question.duplicate();
    byte kind = bytes.get();
    return switch (kind) {
      case 1 -> new Introduce(bytes.hasRemaining());
      case 2 -> new Begin();
      case 3 -> new Read(bytes.getLong(), bytes.getInt(), bytes.getLong());
      case 4 -> new Digest(bytes.getLong(), bytes.getInt());
      case 5 -> new End(bytes.getLong());
      default -> throw new IllegalArgumentException("unknown request kind " + kind);
    };
  }
}
