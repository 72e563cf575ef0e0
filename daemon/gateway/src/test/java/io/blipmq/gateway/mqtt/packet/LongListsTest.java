package io.blipmq.gateway.mqtt.packet;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A packet with very many tiny entries is refused before they fill the heap. */
final class LongListsTest {
  private static ByteBuf hex(String text) {
    return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(text));
  }

  @ParameterizedTest
  @CsvSource({
    "0x82, 000100, 00017400, topic filters",
    "0xA2, 000100, 000174, topic filters",
    "0x30, 000174c09a0c, 2600000000, user properties"
  })
  void fortyThousandEntriesAreTooMany(int type, String start, String entry, String what) {
    PacketDecoder decoder = new PacketDecoder();
    decoder.decode(0x10, hex("00044d5154540502003c00000163"));
    assertThatThrownBy(() -> decoder.decode(type, hex(start + entry.repeat(40_000))))
        .isInstanceOf(MalformedPacketException.class)
        .hasMessageContaining("more than 32768 " + what);
  }
}
