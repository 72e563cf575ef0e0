package io.blipmq.gateway.mqtt.packet;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.junit.jupiter.api.Test;

final class TopicDecoderTest {
  private final TopicDecoder decoder = new TopicDecoder();

  private String decode(String topic, String payload) {
    ByteBuf in = Unpooled.buffer().writeByte(0).skipBytes(1).writeShort(topic.length());
    in.writeCharSequence(topic + payload, UTF_8);
    String decoded = decoder.decode(in.capacity(in.writerIndex()));
    assertThat(decoded).isEqualTo(topic);
    assertThat(in.toString(UTF_8)).isEqualTo(payload);
    return decoded;
  }

  @Test
  void tellsTopicsApartByEachByteAndByTheirLength() {
    for (int length = 1; length <= 260; length++) {
      String topic = "a".repeat(length);
      for (int at = 0; at < length; at++) {
        decode(topic, "");
        decode(topic.substring(0, at) + "b" + topic.substring(at + 1), "");
      }
      decode(topic, "");
      decode(topic.substring(1), "a");
      decode(topic, "");
    }
  }

  @Test
  void reusesTheStringOfARepeatedTopic() {
    for (int length = 1; length <= 254; length++) {
      assertThat(decode("a".repeat(length), "one")).isSameAs(decode("a".repeat(length), ""));
    }
  }
}
