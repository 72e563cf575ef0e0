package io.blipmq.wire;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;

/**
 * Bounds the heap that one batch takes beside its payloads while it is decoded. The size of a
 * request does not bound it, because a tiny message or header takes twenty times its encoded size.
 * One thread, for one batch.
 */
public final class BatchOverhead {
  private static final int MESSAGE_BYTES = Message.of("").memoryBytes();

  private static final long EIGHTH_OF_HEAP = Runtime.getRuntime().maxMemory() / 8;

  private final long limitBytes;
  private long bytes;

  /** Allows an eighth of the heap. */
  public BatchOverhead() {
    this(EIGHTH_OF_HEAP);
  }

  BatchOverhead(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /**
   * Throws {@link BlipException.TooLarge} if this many messages cannot fit, even without headers.
   */
  void expect(int messages) {
    check((long) messages * MESSAGE_BYTES);
  }

  /** Counts a decoded message; throws {@link BlipException.TooLarge} once the limit is exceeded. */
  public void add(Message message) {
    boolean first = bytes == 0;
    bytes += message.memoryBytes() - message.size();
    // The size limit of messages decides about a single one.
    if (!first) {
      check(bytes);
    }
  }

  private void check(long neededBytes) {
    if (neededBytes > limitBytes) {
      throw new BlipException.TooLarge(
          "a batch that needs at least %d bytes of memory beside its payloads; this broker allows %d, so send fewer messages at once"
              .formatted(neededBytes, limitBytes));
    }
  }
}
