package io.blipmq.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DurationsTest {
  @ParameterizedTest
  @CsvSource({
    "4294966999, 4294966999",
    "4294967157, 4294967157",
    "4294967295, 4294967295",
    "4294967296, 4294967295",
    "9223372036854775807, 4294967295"
  })
  void aDurationIsExactUpToTheLargestThatAFrameHolds(long sentMillis, long readMillis) {
    ByteBuf out = Unpooled.buffer();
    ClientFrameEncoder.encode(out, 1, extension(sentMillis));

    ByteBuf payload = out.skipBytes(FrameDescriptor.PAYLOAD_OFFSET);
    assertThat(ClientFrameDecoder.decode(FrameDescriptor.PROGRESS, payload))
        .isEqualTo(extension(readMillis));
  }

  private static ClientFrame extension(long millis) {
    return new ClientFrame.Progress(
        1, ClientFrame.Progress.Kind.EXTEND, Duration.ofMillis(millis), List.of());
  }
}
