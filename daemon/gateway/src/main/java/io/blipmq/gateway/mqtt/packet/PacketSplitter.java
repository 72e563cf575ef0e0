package io.blipmq.gateway.mqtt.packet;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Splits a stream of bytes into packets. A complete packet is passed on without a copy. An
 * incomplete one is collected in a buffer that grows with the bytes received, not with the
 * announced length. Used by one thread.
 */
public final class PacketSplitter implements AutoCloseable {
  /** Where the remaining length begins. */
  private static final int LENGTH_OFFSET = 1;

  private static final int MAX_LENGTH_BYTES = 4;

  private final ByteBufAllocator allocator;
  private @Nullable ByteBuf gathered;
  private int maxBytes;
  private boolean overlong;

  /** The size of the last packet's fixed header. */
  private int headerBytes;

  /** Receives the packets. */
  public interface Handler {
    /**
     * Handles a packet's first byte and its body, which is valid only during this call. Returns
     * false to pause.
     */
    boolean packet(int first, ByteBuf body);
  }

  /** Creates a splitter that accepts packets of up to {@code maxBytes}. */
  public PacketSplitter(ByteBufAllocator allocator, int maxBytes) {
    this.allocator = allocator;
    this.maxBytes = maxBytes;
  }

  /** Changes the size limit, starting with the next packet. */
  public void maxBytes(int bytes) {
    maxBytes = bytes;
  }

  /**
   * Returns whether the last packet's remaining length had an overlong encoding, which version 5
   * forbids [MQTT-1.5.5-1] and 3.1.1 allows.
   */
  public boolean overlong() {
    return overlong;
  }

  /** Returns how many bytes of an incomplete packet are buffered. */
  public int heldBytes() {
    return gathered == null ? 0 : gathered.capacity();
  }

  /** Returns the first byte of the incomplete packet; negative if there is none. */
  public int begun() {
    ByteBuf some = gathered;
    return some == null ? -1 : some.getUnsignedByte(some.readerIndex());
  }

  /**
   * Passes each complete packet to the handler, and buffers the rest. If the handler pauses, the
   * remaining bytes stay in the caller's buffer.
   *
   * @throws MalformedPacketException from splitting or from the handler; nothing more can be read
   *     then
   */
  public void feed(ByteBuf bytes, Handler handler) {
    boolean on = true;
    while (on && bytes.isReadable()) {
      ByteBuf whole = gathered;
      if (whole == null) {
        int length = wholeBytes(bytes);
        if (length < 0 || length > bytes.readableBytes()) {
          gather(bytes, bytes.readableBytes());
          return;
        }
        on = show(bytes, length, handler);
        continue;
      }
      int length = wholeBytes(whole);
      if (length < 0) {
        gather(bytes, 1);
        continue;
      }
      gather(bytes, Math.min(length - whole.readableBytes(), bytes.readableBytes()));
      if (whole.readableBytes() == length) {
        gathered = null;
        try {
          on = show(whole, length, handler);
        } finally {
          whole.release();
        }
      }
    }
    completeWithoutMore(handler, on);
  }

  /** Completes a buffered packet that has no body. */
  private void completeWithoutMore(Handler handler, boolean on) {
    ByteBuf whole = gathered;
    if (on && whole != null && wholeBytes(whole) == whole.readableBytes()) {
      gathered = null;
      try {
        handler.packet(
            whole.getUnsignedByte(whole.readerIndex()), whole.slice(whole.writerIndex(), 0));
      } finally {
        whole.release();
      }
    }
  }

  private boolean show(ByteBuf in, int length, Handler handler) {
    int start = in.readerIndex();
    int end = start + length;
    int written = in.writerIndex();
    in.setIndex(start + headerBytes, end);
    try {
      return handler.packet(in.getUnsignedByte(start), in);
    } finally {
      in.setIndex(end, written);
    }
  }

  private void gather(ByteBuf bytes, int count) {
    ByteBuf target = gathered;
    if (target == null) {
      target = allocator.buffer(Math.max(count, 16));
      gathered = target;
    }
    target.writeBytes(bytes, count);
  }

  /** Returns the packet's size including its header; negative if the length is incomplete. */
  private int wholeBytes(ByteBuf in) {
    int start = in.readerIndex() + LENGTH_OFFSET;
    int length = 0;
    for (int i = 0; i < MAX_LENGTH_BYTES; i++) {
      if (start + i >= in.writerIndex()) {
        return -1;
      }
      int next = in.getUnsignedByte(start + i);
      length |= (next & 0x7F) << (7 * i);
      if ((next & 0x80) == 0) {
        overlong = next == 0 && i > 0;
        headerBytes = LENGTH_OFFSET + 1 + i;
        long all = (long) headerBytes + length;
        if (all > maxBytes) {
          // [MQTT-3.2.2-15]
          throw MalformedPacketException.of(
              ReasonCode.PACKET_TOO_LARGE,
              "a packet of " + all + " bytes; this server accepts at most " + maxBytes);
        }
        return (int) all;
      }
    }
    throw MalformedPacketException.malformed(
        "the packet's remaining length is encoded in more than the four bytes that MQTT allows");
  }

  /** Releases the bytes of an incomplete packet. */
  @Override
  public void close() {
    if (gathered != null) {
      gathered.release();
      gathered = null;
    }
  }
}
