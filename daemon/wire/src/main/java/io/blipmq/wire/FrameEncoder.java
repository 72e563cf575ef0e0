package io.blipmq.wire;

import static io.blipmq.wire.FrameDescriptor.TYPE_OFFSET;

import io.netty.buffer.ByteBuf;

/** Writes a frame's header, and fills in its length once the payload is written. Stateless. */
public final class FrameEncoder {
  private FrameEncoder() {}

  /**
   * Begins a frame.
   *
   * @return its start index for {@link #end}; resetting the writer index to it discards the frame
   */
  public static int begin(ByteBuf out, int type, long correlationId) {
    int start = out.writerIndex();
    out.writeInt(0).writeByte(type).writeLong(correlationId);
    return start;
  }

  /** Completes the frame that begins at {@code start}. */
  public static void end(ByteBuf out, int start) {
    out.setInt(start, out.writerIndex() - start - TYPE_OFFSET);
  }

  /** Writes a frame that has no payload. */
  static void empty(ByteBuf out, int type, long correlationId) {
    end(out, begin(out, type, correlationId));
  }
}
