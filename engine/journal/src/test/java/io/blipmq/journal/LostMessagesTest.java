package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.DropStats;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.journal.BrokerOnDisk.Got;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.SegmentIndexes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What groups are told of messages that their broker's journal has lost. */
@Tag("expects:messages_lost")
final class LostMessagesTest {
  private static final int MESSAGES = 600;
  private static final int READ = 200;
  private static final String TEXT = "x".repeat(1_000);
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private final BrokerOnDisk at =
      new BrokerOnDisk(
          LogOnDisk.config("always").withSegmentBytes(65_536).withMaxBytes(4 << 20),
          BrokerConfig.defaults(2 << 20));

  /** A group that has read a third of a topic. */
  private void fill() {
    ConsumerState consumerState = at.subscribe("orders", GROUP);
    for (int i = 0; i < MESSAGES; i++) {
      assertThat(at.publish("orders", i + TEXT)).isNull();
    }
    at.poll(consumerState).subList(0, READ).forEach(Got::accept);
    at.pump();
  }

  private List<String> segments() throws IOException {
    return at.disk().names().stream()
        .filter(name -> SegmentDescriptor.firstId(name).isPresent())
        .sorted()
        .toList();
  }

  private SubscriptionStats group() {
    return at.broker().admin().describe("orders").subscriptions().getFirst();
  }

  /** Deletes the seventh segment, which is ahead of the group; says which offsets it had. */
  private long[] loseSegment() throws IOException {
    String name = segments().get(6);
    long[] offsets = new long[2];
    SegmentIndexes.make(
            at.disk(),
            SegmentDescriptor.firstId(name).orElseThrow(),
            at.disk().content(name).length)
        .partitions((_, _, first, last, _) -> {
          offsets[0] = first;
          offsets[1] = last;
        });
    assertThat(offsets[0]).isGreaterThan(READ);
    at.disk().delete(name);
    return offsets;
  }

  private void check(long from, long to) {
    assertThat(at.journal().health().reason())
        .contains("orders partition 0 offsets %d to %d".formatted(from, to));
    List<Long> left = new ArrayList<>(LongStream.range(READ, MESSAGES).boxed().toList());
    left.removeIf(offset -> offset >= from && offset <= to);
    assertThat(at.poll(at.subscribe("orders", GROUP))).extracting(Got::offset).isEqualTo(left);
    long lost = to - from + 1;
    assertThat(group().lost()).isEqualTo(lost);
    assertThat(group().dropped()).isEqualTo(lost);
    assertThat(at.broker().admin().describe("orders").drops())
        .isEqualTo(new DropStats(0, 0, 0, 0, 0, lost));
  }

  @Test
  void aGroupThatGoesOverALostSegmentBeforeTheCheckpointCountsItsMessages() throws Exception {
    fill();
    at.seconds(5);
    assertThat(at.journal().stats().sinceCheckpointBytes()).isLessThan(10_000);
    at.kill();
    long[] lost = loseSegment();
    at.start();
    check(lost[0], lost[1]);
  }

  @Test
  void soDoesOneThatGoesOverALostSegmentThatTheStartReads() throws Exception {
    fill();
    at.kill();
    long[] lost = loseSegment();
    at.start();
    check(lost[0], lost[1]);
  }

  @Test
  void soDoesOneThatComesToARecordThatCannotBeReadBack() throws Exception {
    fill();
    at.seconds(5);
    at.kill();
    String name = segments().get(6);
    byte[] bytes = at.disk().content(name);
    bytes[bytes.length / 2] ^= 1;
    at.disk().put(name, bytes);
    at.start();
    assertThat(at.journal().health().reason()).isEmpty();
    assertThat(at.poll(at.subscribe("orders", GROUP))).hasSize(MESSAGES - READ - 1);
    assertThat(group().lost()).isEqualTo(1);
    assertThat(at.journal().health().reason()).contains("orders partition 0 offsets ");
  }
}
