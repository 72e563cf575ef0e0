package io.blipmq.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What a peer does with tags that it knows, and with those of a newer one. */
final class TagsTest {
  private static ClientFrame decode(ClientFrame frame, Tags tail) {
    ByteBuf bytes = Unpooled.buffer();
    ClientFrameEncoder.encode(bytes, 1, frame);
    tail.write(bytes);
    int type = bytes.getUnsignedByte(FrameDescriptor.TYPE_OFFSET);
    return ClientFrameDecoder.decode(type, bytes.skipBytes(FrameDescriptor.PAYLOAD_OFFSET));
  }

  static List<ClientFrame> frames() {
    var ranges = List.of(new ClientFrame.Range(1, 2, 3));
    return List.of(
        new ClientFrame.TopicCreate("t", TopicOptions.defaults()),
        new ClientFrame.TopicAlter("t", TopicOptions.defaults()),
        new ClientFrame.Return(1, new ClientFrame.Action.GiveUp(), ranges, "why"),
        new ClientFrame.Subscribe(
            "t/+", SubscribeOptions.group("g").withPriority("t/a", "t/b"), 1, 0, true, true));
  }

  @ParameterizedTest
  @MethodSource("frames")
  void anUnknownTagIsSkipped(ClientFrame frame) {
    assertThat(decode(frame, Tags.NONE.with("colour", "blue")))
        .usingRecursiveComparison()
        .isEqualTo(frame);
  }

  @ParameterizedTest
  @MethodSource("frames")
  void anUnknownRequiredTagIsRefusedByName(ClientFrame frame) {
    assertThatThrownBy(() -> decode(frame, Tags.NONE.with("!colour", "blue")))
        .isInstanceOf(MalformedFrameException.class)
        .hasMessageContaining("does not support the option colour");
  }

  @Test
  void callsAndReportsAreReadAsWritten() {
    var call = new ClientFrame.Call("x.y", Tags.NONE.with("a", new byte[] {0, -1}).with("b", ""));
    var report =
        new ClientFrame.Progress(
            7,
            ClientFrame.Progress.Kind.EXTEND,
            Duration.ofSeconds(9),
            List.of(new ClientFrame.Range(1, 2, 3)));
    assertThat(decode(call, Tags.NONE)).isEqualTo(call);
    assertThat(decode(report, Tags.NONE)).isEqualTo(report);
  }
}
