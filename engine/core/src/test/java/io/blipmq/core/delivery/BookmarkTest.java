package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.StartPosition;
import io.blipmq.core.delivery.Bookmark.Mark;
import io.blipmq.core.delivery.Bookmark.Replay;
import io.blipmq.core.topic.arrival.ArrivalMark;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BookmarkTest {
  private static final Mark FINISHED = new Mark(10, 0, 3);
  private static final Mark PASSED = Mark.through(20);

  private static Replay replay(long since) {
    return new Replay(since, 5_000, StartPosition.earliest());
  }

  @Test
  void theTextKeepsEveryPart() {
    List<Replay> replays =
        Arrays.asList(
            null,
            replay(30),
            new Replay(30, 0, new StartPosition.Offset(7)),
            new Replay(30, 1, new StartPosition.Time(Instant.ofEpochMilli(4_000))));
    for (Replay replay : replays) {
      for (Mark finished :
          List.of(Mark.START, new Mark(0, 1L << 32, 5), FINISHED, Mark.through(10))) {
        for (Bookmark one :
            List.of(
                new Bookmark(-7, finished, Mark.START, replay, true),
                new Bookmark(7, finished, PASSED, replay, false))) {
          assertThat(Bookmark.parse(one.text())).isEqualTo(one);
        }
      }
    }
  }

  @Test
  void anOffsetDoesNotResembleABookmark() {
    assertThat(Stream.of("", "17", "0:17", "bAA").filter(Bookmark::resembles))
        .containsExactly("bAA");
  }

  @Test
  void marksSortByNumberThenPartitionThenOffset() {
    List<Mark> sorted =
        List.of(
            Mark.START,
            new Mark(0, 1, 9),
            new Mark(0, 2, 1),
            Mark.through(0),
            FINISHED,
            new Mark(10, 0, 4),
            Mark.through(10),
            new Mark(11, 0, 0));
    for (int i = 0; i < sorted.size(); i++) {
      for (int j = 0; j < sorted.size(); j++) {
        assertThat(sorted.get(i).isAfter(sorted.get(j))).isEqualTo(i > j);
        assertThat(sorted.get(i).max(sorted.get(j))).isEqualTo(sorted.get(Math.max(i, j)));
      }
    }
  }

  @Test
  void anOffsetWithoutANumberDoesNotHoldForAllPartitions() {
    assertThat(new Bookmark(7, FINISHED, PASSED, null, false).place())
        .isEqualTo(new ArrivalMark(10, 3, 10));
    assertThat(new Bookmark(7, new Mark(0, 1, 3), PASSED, replay(30), false).place())
        .isEqualTo(new ArrivalMark(0, 0, 30));
  }

  @Test
  void numbersThatTheBrokerHasNotIssuedAreLowered() {
    var given = new Bookmark(7, FINISHED, PASSED, replay(15), true);

    assertThat(given.limitedTo(given.place(), 20)).isEqualTo(given);
    assertThat(given.limitedTo(given.place(), 19))
        .isEqualTo(new Bookmark(7, FINISHED, Mark.START, replay(15), true));
    assertThat(given.limitedTo(new ArrivalMark(8, Long.MAX_VALUE, 8), 20))
        .isEqualTo(new Bookmark(7, Mark.through(8), Mark.START, replay(8), true));
  }

  @Test
  void aNumberAmongOldMessagesBecomesABoundForAllPartitions() {
    var given = new Bookmark(7, FINISHED, Mark.START, replay(30), true);
    var converted = new Bookmark(7, Mark.START, OldPlace.othersBelow(10), replay(30), true);

    assertThat(OldPlace.converted(given, 10)).isEqualTo(given);
    assertThat(OldPlace.converted(given, 11)).isEqualTo(converted);
    assertThat(OldPlace.converted(converted, 11)).isEqualTo(converted);
  }
}
