package io.blipmq.core.topic.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.Engine;
import io.blipmq.core.Threshold;
import io.blipmq.core.topic.memory.PageBudget.Queue;
import io.blipmq.core.topic.memory.PageBudget.Waiter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When readers of the journal must wait for memory, and in which order they go on. */
final class PageBudgetTest {
  private static final int MB = 1_000_000;

  /** Pages get 8 MB of the limit, and readers may fill 128 MB of the heap. */
  private final MemoryBudget memory = new MemoryBudget(64 * MB, 0);

  private final Engine engine = Engine.inMemory();
  private final PageBudget pages = inHeap(192 * MB);
  private final Queue large = pages.queueBySize(true);
  private final Queue small = pages.queueBySize(false);
  private final Queue settling = pages.settlingQueue();
  private final List<String> admitted = new ArrayList<>();

  private PageBudget inHeap(long bytes) {
    return new PageBudget(
        memory, engine.services().timers(), engine.time.environment().withHeapBytes(bytes));
  }

  private Waiter await(String name, Queue queue, int bytes) {
    Waiter waiter =
        () -> {
          assertThat(admitted).doesNotContain(name);
          admitted.add(name);
        };
    pages.await(waiter, queue, bytes);
    return waiter;
  }

  /** Fills the memory, with just enough of it in messages that nobody acknowledges. */
  private void fill(int bytes) {
    pages.countMinimum(8 * MB);
    memory.take(bytes);
  }

  /** Returns the use of memory at which a queue stops. */
  private long mark(Queue queue) {
    return memory.usedBytes() + Threshold.of(memory::take, () -> !pages.hasRoom(queue));
  }

  private void assertHasRoomAfter(Duration wait, Queue queue) {
    assertThat(pages.hasRoom(queue)).isFalse();
    engine.time.advance(wait.minusNanos(1));
    assertThat(pages.hasRoom(queue)).isFalse();
    engine.time.advance(Duration.ofNanos(1));
    assertThat(pages.hasRoom(queue)).isTrue();
  }

  @Test
  void pagesAimAtAnEighthOfTheLimitAndStopAtAQuarter() {
    assertThat(Threshold.of(pages::take, pages::isContended)).isEqualTo(8 * MB);
    assertThat(Threshold.of(pages::take, () -> !pages.admits(small))).isEqualTo(16 * MB);
    pages.take(3 * MB);
    assertThat(pages.usedBytes()).isEqualTo(3 * MB).isEqualTo(memory.usedBytes());
    assertThat(pages.freeBytes()).isEqualTo(5 * MB);
  }

  @Test
  void fullMemoryStopsReadersOnlyIfTheyHoldOrAwaitAnEighthOfIt() {
    memory.take(100 * MB);
    await("settler", settling, MB);
    assertThat(Threshold.of(pages::countMinimum, () -> !pages.hasRoom(large))).isEqualTo(7 * MB);
  }

  @Test
  void eachQueueStopsAtItsMarkAndLeavesTheRoomThatSettlingReadersAwait() {
    fill(0);
    Waiter settler = await("settler", settling, MB);
    pages.await(settler, settling, MB);
    assertThat(List.of(large, small, settling))
        .map(this::mark)
        .containsExactly(55L * MB, 59L * MB, 76L * MB);
    pages.cancel(settler, settling);
    pages.cancel(settler, settling);
    assertThat(List.of(large, small, settling))
        .map(this::mark)
        .containsExactly(56L * MB, 60L * MB, 76L * MB);
  }

  @ParameterizedTest
  @CsvSource({"58, 64", "66, 68", "80, 70"})
  void aWaveGetsHalfOfTheRoomThatIsLeft(int usedMegabytes, long markMegabytes) {
    fill(usedMegabytes * MB);
    Queue wave = pages.joinWave();
    memory.release(memory.usedBytes());
    assertThat(mark(wave)).isEqualTo(markMegabytes * MB);
  }

  @Test
  void aWaveEndsAfterAPauseOfASecondOrAtTenSeconds() {
    assertThat(pages.joinWave()).isNull();
    fill(60 * MB);
    engine.time.advance(Duration.ofSeconds(1));
    Queue wave = pages.joinWave();
    for (int i = 0; i < 11; i++) {
      engine.time.advance(Duration.ofMillis(909));
      assertThat(pages.joinWave()).isNotNull().isSameAs(wave);
    }
    engine.time.advance(Duration.ofMillis(1));
    assertThat(pages.joinWave()).isNotSameAs(wave);
  }

  @Test
  void queuesTakeTurnsAndEachKeepsItsOrder() {
    pages.take(16 * MB);
    Waiter first = await("large 1", large, 1);
    await("large 2", large, 1);
    await("small 1", small, 1);
    pages.cancel(await("gone", small, 1), small);
    await("small 2", small, 1);
    pages.await(first, large, 1);
    engine.advance(Duration.ofMillis(20));
    pages.take(-16 * MB);
    engine.advance(Duration.ofMillis(19));
    assertThat(admitted).isEmpty();
    assertThat(pages.admits(small)).isFalse();
    assertThat(pages.isContended()).isTrue();

    engine.advance(Duration.ofMillis(1));
    assertThat(admitted).containsExactly("large 1", "small 1", "large 2", "small 2");
    assertThat(pages.isContended()).isFalse();
  }

  @Test
  void afterASecondAQueueGoesOnIfAllOfItsReadersFitTheHeap() {
    fill(80 * MB);
    pages.countConsumers(1_000);
    await("settler", settling, MB);
    await("reader", large, 2 * MB);
    assertHasRoomAfter(Duration.ofSeconds(1), large);
    assertThat(mark(large)).isEqualTo(125 * MB - 4_096_000);
    assertThat(mark(settling)).isEqualTo(134 * MB - 4_096_000);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theSecondBeginsAgainOnlyIfThereWasRoomAndNoReaderWaited(boolean waited) {
    fill(80 * MB);
    assertHasRoomAfter(Duration.ofSeconds(1), large);
    if (waited) {
      await("reader", small, 1);
    }
    memory.release(80 * MB);
    assertThat(pages.hasRoom(large)).isTrue();
    memory.take(80 * MB);
    assertThat(pages.hasRoom(large)).isEqualTo(waited);
  }

  @ParameterizedTest
  @CsvSource({"119999999, 1", "120000000, 30"})
  void theRestOfACrowdThatExceededTheHeapKeepsTakingTurns(int crowdBytes, int seconds) {
    fill(80 * MB);
    Waiter crowd = await("crowd", large, crowdBytes);
    assertThat(pages.hasRoom(large)).isFalse();
    pages.cancel(crowd, large);
    assertHasRoomAfter(Duration.ofSeconds(seconds), large);
  }
}
