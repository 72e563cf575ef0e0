package io.blipmq.wire;

import io.netty.buffer.ByteBuf;

/** Receives the frames that a {@link FrameSplitter} finds, on the thread that feeds it. */
@FunctionalInterface
public interface FrameHandler {
  /**
   * Handles one frame. The buffer's readable bytes are exactly the payload. It is valid only during
   * this call, and unread bytes are skipped.
   *
   * @param type the type code, which may be unknown
   * @return whether to continue; after false, the splitter leaves all further bytes unread
   */
  boolean frame(int type, long correlationId, ByteBuf payload);
}
