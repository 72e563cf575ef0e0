package io.blipmq.gateway.jsonlines;

import io.blipmq.wire.JsonWriter;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/** Writes JSON straight into the outbound buffer. One thread. */
final class LineWriter extends JsonWriter {
  private final ByteBuf out;

  LineWriter(ByteBuf out) {
    this.out = out;
  }

  @Override
  protected void put(int b) {
    out.writeByte(b);
  }

  @Override
  protected void put(byte[] array, int start, int count) {
    out.writeBytes(array, start, count);
  }

  static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
