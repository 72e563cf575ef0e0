package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.delivery.attempt.Failure;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a cursor's unsettled messages cost, and when the cursor must stop taking more. */
final class UnackedMemoryTest {
  private static final long LIMIT = 6_400_000;
  private static final int ENTRY = 112;

  private final Engine engine = Engine.inMemory(BrokerConfig.defaults(LIMIT));
  private final MemoryBudget budget = engine.broker.budget();
  private final Subscription subscription =
      engine.reader("t", SubscribeOptions.group("g")).consumer.subscription();
  private final UnackedMemory memory = new UnackedMemory(subscription);
  private final long emptyBytes = budget.usedBytes();

  /** Returns a message that takes this much memory together with its entry. */
  private static Message costing(int bytes) {
    return Message.of(new byte[bytes - ENTRY - Message.of("").memoryBytes()]);
  }

  private UnackedMessage charge(Message message) {
    Cursor cursor = subscription.cursors.all().getFirst();
    UnackedMessage entry = new UnackedMessage(cursor, 0, message, 0);
    memory.charge(entry);
    return entry;
  }

  private void fillTo(long bytes) {
    budget.take(bytes - budget.usedBytes());
  }

  private void assertCharged(long bytes) {
    assertThat(memory.heldBytes()).as("cursor").isEqualTo(bytes);
    assertThat(subscription.admission.share.bytes()).as("subscription").isEqualTo(bytes);
    assertThat(budget.usedBytes() - emptyBytes).as("broker").isEqualTo(bytes);
  }

  @Test
  void anEntryIsChargedAndReleasedOnce() {
    UnackedMessage entry = charge(costing(1_000));
    memory.charge(entry);
    assertCharged(1_000);
    assertThat(memory.wasBeyondShare()).isFalse();
    memory.release(entry);
    memory.release(entry);
    assertCharged(0);
  }

  @Test
  void aKeyAndTheLastErrorCostExtra() {
    UnackedMessage entry = charge(Engine.keyed("key", "m"));
    long keyed = ENTRY + 330L + entry.message.memoryBytes();
    assertCharged(keyed);
    for (String error : List.of("the database is down", "timeout")) {
      memory.keepFailure(entry, new Failure("nack", error, 0));
      assertCharged(keyed + Attempts.BYTES + MemoryBudget.textBytes(error));
    }
    memory.release(entry);
    assertCharged(0);
  }

  @Test
  void aRunIsChargedOnceItExceeds256KibibytesOrAnEntryFollows() {
    Message message = costing(8_192);
    for (int i = 0; i < 32; i++) {
      assertThat(memory.addToRun(message)).isTrue();
    }
    assertCharged(0);
    assertThat(memory.addToRun(message)).isTrue();
    assertCharged(256 << 10);
    assertThat(memory.hasUnchargedRuns()).isTrue();
    assertThat(memory.wasBeyondShare()).isFalse();

    charge(costing(1_000));
    assertThat(memory.hasUnchargedRuns()).isFalse();
    memory.releaseRun(33, 33L * message.memoryBytes());
    assertCharged(1_000);
  }

  @Test
  void aRunTakesNoLargeMessageAndNeverMakesMemoryShort() {
    assertThat(memory.addToRun(costing(20_000))).isFalse();
    fillTo(budget.shortFromBytes() - 1_000);
    assertThat(memory.addToRun(costing(1_001))).isFalse();
    assertThat(memory.addToRun(costing(1_000))).isTrue();
    assertThat(memory.addToRun(costing(1_000))).isFalse();
    assertThat(budget.bytesUntilShort()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "1000000, 200000, false",
    "1000000, 200001, true",
    "5000000, 6250, false",
    "5000000, 6251, true"
  })
  void waitingMessagesKeepFewerPayloadsWhileMemoryIsShort(long used, int held, boolean crowded) {
    charge(costing(held));
    fillTo(used);
    assertThat(memory.isCrowded()).isEqualTo(crowded);
  }

  @ParameterizedTest
  @CsvSource({
    "1000000, 399999, true, true",
    "1000000, 400000, true, false",
    "7600000, 100000, false, false"
  })
  void readingAheadStopsAtASixteenthOrAtTheShare(long used, int held, boolean back, boolean ahead) {
    charge(costing(held));
    fillTo(used);
    assertThat(memory.mayReadBack()).isEqualTo(back);
    assertThat(memory.mayReadAhead()).isEqualTo(ahead);
  }

  @Test
  void positionsCountAQuarterAgainstTheShareAndCanStillBeReadBack() {
    long positions = 360_000 - 100L * Attempts.BYTES;
    charge(costing(10_000));
    memory.chargePositions(5_000, 0);
    assertThat(memory.wasBeyondShare()).isFalse();

    // The share is 100,000 bytes when 7,600,000 are in use.
    fillTo(7_600_000 - (positions - 5_000));
    memory.chargePositions(positions, 100);
    assertThat(budget.usedBytes()).isEqualTo(7_600_000);
    assertThat(memory.heldBytes()).isEqualTo(370_000);
    assertThat(memory.isBeyondShare()).isTrue();
    assertThat(memory.mayReadBack()).isTrue();

    budget.release(4);
    memory.chargeRuns();
    assertThat(memory.wasBeyondShare()).isTrue();
    assertThat(memory.isBeyondShare()).isFalse();
  }
}
