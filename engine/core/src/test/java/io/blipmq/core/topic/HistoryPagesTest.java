package io.blipmq.core.topic;

import static io.blipmq.core.topic.HistoryPagePool.PAGE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** A page that has a new owner cannot be read, and pages take only room that nothing else uses. */
final class HistoryPagesTest {
  private static final int LIMIT_PAGES = 64;

  private final MemoryBudget budget = new MemoryBudget(LIMIT_PAGES * PAGE_BYTES, 0);
  private final HistoryPagePool pool = new HistoryPagePool(budget);

  private static byte[] filled(int length, int value) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, (byte) value);
    return bytes;
  }

  private HistoryPages pagesWith(byte[]... parts) {
    var pages = new HistoryPages(pool, LIMIT_PAGES);
    for (byte[] part : parts) {
      assertThat(pages.reserve(part.length, 0)).isTrue();
      pages.read(part, 0, part.length);
    }
    return pages;
  }

  @Test
  void bytesContinueOnTheNextPage() {
    HistoryPages pages = pagesWith(filled(4_000, 1), filled(200, 2), filled(0, 3));

    assertThat(pages.copy(0, 4_000)).isEqualTo(filled(4_000, 1));
    assertThat(pages.copy(4_000, 200)).isEqualTo(filled(200, 2));
    assertThat(pages.copy(4_200, 0)).isEmpty();
  }

  @Test
  void aRecycledPageAnswersOnlyItsNewOwner() {
    HistoryPages first = pagesWith(filled(4_000, 1), filled(200, 2), filled(200, 3));
    first.freeBefore(4_200);
    assertThat(pool.freePages()).isOne();
    HistoryPages second = pagesWith(filled(4_096, 4));

    assertThat(pool.freePages()).isZero();
    assertThat(first.copy(0, 4_000)).isNull();
    assertThat(first.copy(4_000, 200)).isNull();
    assertThat(first.copy(4_200, 200)).isEqualTo(filled(200, 3));
    assertThat(second.copy(0, 4_096)).isEqualTo(filled(4_096, 4));
  }

  @Test
  void anOwnerThatGetsItsOldPageBackCannotReadItInTheOldPlace() {
    HistoryPages pages = pagesWith(filled(100, 1));
    pages.freeBefore(pages.end());
    int start = pages.end();
    assertThat(pages.reserve(100, 0)).isTrue();
    pages.read(filled(100, 2), 0, 100);

    assertThat(pages.copy(0, 100)).isNull();
    assertThat(pages.copy(start, 100)).isEqualTo(filled(100, 2));
  }

  @Test
  void aCopyThatRacesWithRecyclingIsWholeOrMissing() {
    record Owned(HistoryPages pages, int value) {}
    var latest = new AtomicReference<>(new Owned(pagesWith(filled(PAGE_BYTES, 0)), 0));
    var done = new AtomicBoolean();
    Runnable read =
        () -> {
          while (!done.get()) {
            Owned owned = latest.get();
            byte[] copy = owned.pages().copy(0, PAGE_BYTES);
            if (copy != null && !Arrays.equals(copy, filled(PAGE_BYTES, owned.value()))) {
              throw new AssertionError("a copy has bytes of another owner");
            }
          }
        };
    var reader = CompletableFuture.runAsync(read, Thread.ofPlatform()::start);
    try {
      for (int i = 1; i < 100_000 && !reader.isDone(); i++) {
        latest.get().pages().freeBefore(PAGE_BYTES);
        latest.set(new Owned(pagesWith(filled(PAGE_BYTES, i)), i));
      }
    } finally {
      done.set(true);
    }

    reader.join();
    assertThat(pool.freePages()).isZero();
  }

  @Test
  void abandonedPagesStayReadableAndAreNeverRecycled() {
    HistoryPages pages = pagesWith(filled(5_000, 1));
    pages.abandon();
    pages.freeBefore(pages.end());

    assertThat(pool.freePages()).isZero();
    assertThat(pages.copy(0, 5_000)).isEqualTo(filled(5_000, 1));
    assertThat(pagesWith().reserve(LIMIT_PAGES * PAGE_BYTES, 0)).as("all room is back").isTrue();
  }

  @Test
  void pagesFitIntoWhatIsLeftOfTheLimit() {
    budget.take((LIMIT_PAGES - 2L) * PAGE_BYTES);
    HistoryPages pages = pagesWith(filled(2 * PAGE_BYTES, 1));

    assertThat(pages.reserve(1, 0)).isFalse();
    assertThat(budget.usedBytes()).isEqualTo((LIMIT_PAGES - 2L) * PAGE_BYTES);
  }

  @Test
  void messagesThatCountPayForTheirPages() {
    budget.take((LIMIT_PAGES - 1L) * PAGE_BYTES);
    HistoryPages pages = pagesWith();
    for (int i = 0; i < 3; i++) {
      assertThat(pages.reserve(PAGE_BYTES, PAGE_BYTES)).isTrue();
      pages.read(filled(PAGE_BYTES, i), 0, PAGE_BYTES);
    }

    assertThat(pages.uncountedBytes()).isEqualTo(PAGE_BYTES);
  }

  @Test
  void thePoolKeepsASixteenthOfTheLimitAndGivesWayToOthers() {
    HistoryPages pages = pagesWith(filled(10 * PAGE_BYTES, 1));
    pages.freeBefore(pages.end());
    assertThat(pool.freePages()).isEqualTo(4);

    budget.take((LIMIT_PAGES - 1L) * PAGE_BYTES);
    pool.round();
    assertThat(pool.freePages()).isOne();
  }

  @Test
  void thePoolDropsThePagesThatARoundHasNotNeeded() {
    HistoryPages pages = pagesWith(filled(4 * PAGE_BYTES, 1));
    pages.freeBefore(pages.end());
    pool.round();
    pagesWith(filled(PAGE_BYTES, 1)).freeBefore(PAGE_BYTES);
    pool.round();
    assertThat(pool.freePages()).isOne();

    pool.round();
    assertThat(pool.freePages()).isZero();
  }
}
