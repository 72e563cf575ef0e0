package io.blipmq.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PayloadsTest {
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 4_095, 4_096, 100_000})
  void areWhatTheBufferHas(int length) {
    byte[] bytes = new byte[length + 2];
    new Random(length).nextBytes(bytes);
    ByteBuf direct = ByteBufAllocator.DEFAULT.directBuffer().writeBytes(bytes);
    ByteBuf pieces =
        Unpooled.wrappedBuffer(
            Unpooled.copiedBuffer(bytes, 0, bytes.length / 2),
            Unpooled.copiedBuffer(bytes, bytes.length / 2, bytes.length - bytes.length / 2));
    for (ByteBuf in : new ByteBuf[] {direct, pieces}) {
      assertThat(in.readByte()).isEqualTo(bytes[0]);
      assertThat(Payloads.read(in, length)).isEqualTo(Arrays.copyOfRange(bytes, 1, length + 1));
      assertThat(in.readableBytes()).isEqualTo(1);
      in.release();
    }
  }
}
