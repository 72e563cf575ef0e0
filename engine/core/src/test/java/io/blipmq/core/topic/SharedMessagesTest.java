package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.ReadRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Readers of the log share large messages. */
final class SharedMessagesTest {
  private final SharedMessages shared = new SharedMessages();

  /** Hands a new copy of a message through, as a log that decodes it does. */
  private Message read(int topic, int partition, long offset) {
    Message copy = Message.builder(new byte[100_000]).createdMillis(1).build();
    var page = new LogPage(new long[] {offset}, new Message[] {copy}, 1, offset + 1, 0, List.of());
    return shared
        .share(new ReadRequest(topic, partition, offset, offset + 1, 0, 1), page)
        .message(0);
  }

  @Test
  void theSamePlaceGivesTheSameInstance() {
    Message first = read(1, 0, 7);
    Message second = read(1, 0, 8);
    assertThat(read(1, 0, 7)).isSameAs(first);
    assertThat(read(1, 0, 8)).isSameAs(second);
  }

  @Test
  void placesThatShareASlotNeverShareAMessage() {
    for (int[] other : new int[][] {{1 + 1_024, 0, 7}, {1, 1_024, 7}, {1, 0, 7 + 1_024}}) {
      Message first = read(1, 0, 7);
      assertThat(read(other[0], other[1], other[2])).isNotSameAs(first);
    }
  }
}
