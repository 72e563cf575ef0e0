package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.access.PublishBatcher;
import io.blipmq.core.topic.PublishListener;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A journal that has no room for a whole batch takes the publishes that fit. */
final class BatchedPublishesTest implements PublishBatcher.Owner, PublishListener {
  private static final int LIMIT = 262_144;
  private static final int MESSAGE_BYTES = 1_000;
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private final BrokerOnDisk at =
      new BrokerOnDisk(
          LogOnDisk.config("none").withMaxBytes(LIMIT), BrokerConfig.defaults(64 << 20));
  private final List<Long> offsets = new ArrayList<>();
  private final List<ErrorCode> refusals = new ArrayList<>();

  @Test
  void fillsTheJournalUpToTheLastMessageThatFits() {
    at.subscribe("t", GROUP);
    PublishBatcher batcher = new PublishBatcher(this);
    int published = 0;
    while (refusals.isEmpty()) {
      for (int i = 0; i < 50; i++, published++) {
        batcher.add(at.broker().topic("t"), Message.of(new byte[MESSAGE_BYTES]), this);
      }
      batcher.flush();
      at.pump();
      // Near the limit, publishes wait until a reclaim round has found nothing to free.
      at.seconds(1);
    }

    assertThat(offsets.size() % 50).as("accepted from the last batch").isPositive();
    assertThat(offsets).isSorted().doesNotHaveDuplicates().endsWith(offsets.size() - 1L);
    assertThat(refusals)
        .isEqualTo(Collections.nCopies(published - offsets.size(), ErrorCode.STORAGE_FULL));
    assertThat(at.publish("t", "x".repeat(MESSAGE_BYTES))).startsWith("STORAGE_FULL");
    at.restart();
    assertThat(at.broker().topic("t").endOffset(0)).isEqualTo(offsets.size());
  }

  @Override
  public void confirmed(int partition, long firstOffset, int count, Durability durability) {
    offsets.add(firstOffset);
  }

  @Override
  public void refused(ErrorCode code, String message) {
    refusals.add(code);
  }

  @Override
  public PublishListener listenerFor(String topic, Message message) {
    return this;
  }

  @Override
  public void published() {}
}
