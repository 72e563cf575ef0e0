package io.blipmq.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A batch that would fill the heap is refused before it is built. */
final class BatchOverheadTest {
  private final ByteBuf batch = Unpooled.buffer();

  private List<Message> decode(int messages, int headers, int payloadBytes) {
    batch.writeInt(messages);
    for (int i = 0; i < messages; i++) {
      batch.writeByte(MessageDescriptor.HEADERS).writeInt(payloadBytes).writeShort(headers);
      for (int header = 0; header < headers; header++) {
        Fields.writeText(batch, "h" + header);
        batch.writeInt(0);
      }
      batch.writeZero(payloadBytes);
    }
    return new PublishDecoder().messages(batch, new BatchOverhead(50_000));
  }

  @Test
  void manyTinyMessagesAreRefusedByTheirCount() {
    assertThatThrownBy(() -> decode(1_000, 0, 4))
        .isInstanceOf(BlipException.TooLarge.class)
        .hasMessageContainingAll("50000", "send fewer messages");
    assertThat(batch.readerIndex()).isEqualTo(Integer.BYTES);
  }

  @Test
  void manyHeadersAreRefusedBeforeAllAreDecoded() {
    assertThatThrownBy(() -> decode(100, 100, 0)).isInstanceOf(BlipException.TooLarge.class);
    assertThat(batch.readerIndex()).isLessThan(batch.writerIndex() / 10);
  }

  @Test
  void payloadsDoNotCount() {
    assertThat(decode(100, 1, 10_000)).hasSize(100);
  }

  @Test
  void aSingleMessageAlwaysFits() {
    assertThat(decode(1, 1_000, 0)).hasSize(1);
  }
}
