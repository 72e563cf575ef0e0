package io.blipmq.wire;

import static io.blipmq.wire.FrameDescriptor.CORRELATION_OFFSET;
import static io.blipmq.wire.FrameDescriptor.MIN_LENGTH;
import static io.blipmq.wire.FrameDescriptor.PAYLOAD_OFFSET;
import static io.blipmq.wire.FrameDescriptor.TYPE_OFFSET;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Splits one connection's bytes into frames. Used by one thread.
 *
 * <p>Complete frames are passed on without a copy. Only a frame that is cut off by the end of a
 * read is collected in a separate buffer. That buffer grows with the bytes that arrive, never with
 * the length that the frame claims, and is released once the frame is complete. So an idle
 * connection holds no memory.
 */
public final class FrameSplitter implements AutoCloseable {
  private static final int LENGTH_BYTES = TYPE_OFFSET;
  private static final int FIRST_CAPACITY = 512;

  private final ByteBufAllocator allocator;
  private int maxLength;
  private @Nullable ByteBuf partial;
  private boolean stopped;

  /**
   * Creates a splitter.
   *
   * @param maxLength the largest value of the length field, in bytes, at most {@link
   *     FrameDescriptor#MAX_LENGTH}
   */
  public FrameSplitter(ByteBufAllocator allocator, int maxLength) {
    this.allocator = allocator;
    this.maxLength = maxLength;
  }

  /** Changes the limit, including for a frame that has partly arrived. */
  public void maxLength(int bytes) {
    maxLength = bytes;
  }

  /** Returns how many bytes of an incomplete frame are buffered. */
  public int heldBytes() {
    return partial == null ? 0 : partial.readableBytes();
  }

  /**
   * Passes each frame that these bytes complete to the handler. Consumes all bytes unless the
   * handler pauses; then the rest stays unread, and the caller must feed it again before any other
   * bytes. The caller keeps ownership of the buffer.
   *
   * @throws MalformedFrameException if a length is invalid, in which case the connection must
   *     close. After this or any exception from the handler, further bytes are ignored.
   */
  public void feed(ByteBuf in, FrameHandler handler) {
    if (stopped) {
      in.skipBytes(in.readableBytes());
      return;
    }
    boolean whole = false;
    try {
      boolean on = completePartial(in, handler);
      while (on && in.readableBytes() >= LENGTH_BYTES) {
        int length = checkedLength(in, in.readerIndex());
        if (in.readableBytes() < LENGTH_BYTES + length) {
          break;
        }
        on = show(in, length, handler);
      }
      if (on) {
        keepRest(in);
      }
      whole = true;
    } finally {
      if (!whole) {
        close();
        in.skipBytes(in.readableBytes());
      }
    }
  }

  /** Releases the buffer. Further bytes are ignored. */
  @Override
  public void close() {
    stopped = true;
    if (partial != null) {
      partial.release();
      partial = null;
    }
  }

  /** Adds bytes to the incomplete frame, and returns whether to continue. */
  private boolean completePartial(ByteBuf in, FrameHandler handler) {
    ByteBuf held = partial;
    if (held == null) {
      return true;
    }
    move(in, held, LENGTH_BYTES - held.readableBytes());
    if (held.readableBytes() < LENGTH_BYTES) {
      return true;
    }
    int length = checkedLength(held, held.readerIndex());
    move(in, held, LENGTH_BYTES + length - held.readableBytes());
    if (held.readableBytes() < LENGTH_BYTES + length) {
      return true;
    }
    partial = null;
    try {
      return show(held, length, handler);
    } finally {
      held.release();
    }
  }

  private static void move(ByteBuf in, ByteBuf held, int wanted) {
    int bytes = Math.min(wanted, in.readableBytes());
    if (bytes > 0) {
      held.writeBytes(in, bytes);
    }
  }

  private int checkedLength(ByteBuf in, int index) {
    int length = in.getInt(index);
    if (length < MIN_LENGTH || length > maxLength) {
      throw MalformedFrameException.fatal(
          "frame length "
              + Integer.toUnsignedString(length)
              + "; use "
              + MIN_LENGTH
              + " to "
              + maxLength);
    }
    return length;
  }

  private boolean show(ByteBuf in, int length, FrameHandler handler) {
    int frame = in.readerIndex();
    int end = frame + LENGTH_BYTES + length;
    int written = in.writerIndex();
    int type = in.getUnsignedByte(frame + TYPE_OFFSET);
    long correlationId = in.getLong(frame + CORRELATION_OFFSET);
    in.readerIndex(frame + PAYLOAD_OFFSET).writerIndex(end);
    try {
      return handler.frame(type, correlationId, in);
    } finally {
      in.setIndex(end, written);
    }
  }

  private void keepRest(ByteBuf in) {
    int rest = in.readableBytes();
    if (stopped || rest == 0) {
      return;
    }
    ByteBuf held = partial;
    if (held == null) {
      held = allocator.buffer(Math.max(rest, FIRST_CAPACITY));
      partial = held;
    }
    held.writeBytes(in, rest);
  }
}
