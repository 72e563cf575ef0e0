package io.blipmq.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PublishDecoderTest {
  private final PublishDecoder decoder = new PublishDecoder();

  private String topic(String hex) {
    byte[] name = HexFormat.of().parseHex(hex);
    ByteBuf payload = Unpooled.buffer().writeZero(22).writeShort(name.length).writeBytes(name);
    decoder.header(payload.writeInt(0));
    return decoder.topic(payload);
  }

  @Test
  void tellsTopicsApartByTheirFirstAndLastBytes() {
    assertThat(List.of(topic("6161"), topic("6261"), topic("6262")))
        .containsExactly("aa", "ba", "bb");
  }

  @Test
  void refusesIllFormedTopicsButNotTheReplacementCharacter() {
    assertThat(topic("efbfbd")).isEqualTo("\uFFFD");
    for (String hex : List.of("ff", "ff", "c080", "eda080", "61c3")) {
      assertThatThrownBy(() -> topic(hex)).isInstanceOf(MalformedFrameException.class);
    }
  }
}
