package io.blipmq.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.BlipException;
import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.core.access.Receipt;
import io.blipmq.core.delivery.Bookmark;
import io.blipmq.core.delivery.Bookmark.Mark;
import io.blipmq.core.keyspace.StreamId;
import java.io.IOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The texts that name a message or a position: job ids, receipts, bookmarks, stream IDs and start
 * positions with their times. A parser throws only {@link BlipException.InvalidRequest}, and a
 * parsed value prints as a text that gives the same value.
 */
final class IdTarget implements Target {
  private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");

  @Override
  public List<byte[]> seeds(Seeds repository) throws IOException {
    List<byte[]> seeds =
        new ArrayList<>(
            repository.literals(
                "engine/api/src/test/java/io/blipmq/api/StartPositionTest.java",
                "engine/api/src/test/java/io/blipmq/api/TimesTest.java",
                "engine/core/src/test/java/io/blipmq/core/access/ReceiptTest.java"));
    Message job = Message.builder(new byte[1]).createdMillis(1_800_000_000_000L).build();
    var replay = new Bookmark.Replay(5, 6, new StartPosition.Offset(4));
    for (String id :
        List.of(
            JobId.of(job, 3, 17).text(),
            JobId.of(job.toBuilder().delayMillis(1).build(), 0, 0).text(),
            new Receipt(-1, -1, 2, (short) 3, (short) 4, 5, 6).toString(),
            new Bookmark(-1, Mark.through(1L << 60), Mark.through(0), null, false).text(),
            new Bookmark(7, new Mark(0, 1, 2), new Mark(9, 0, 3), replay, true).text(),
            StreamId.MAX.toString())) {
      seeds.add(id.getBytes(UTF_8));
    }
    return seeds;
  }

  @Override
  public boolean check(byte[] input) {
    String text = new String(input, UTF_8);
    List<Boolean> accepted =
        List.of(
            roundTrip(text, JobId::parse, JobId::text),
            roundTrip(text, Receipt::parse, Receipt::toString),
            roundTrip(text, Bookmark::parse, Bookmark::text),
            roundTrip(text, id -> StreamId.parseOrNull(id, 0), StreamId::toString),
            roundTrip(text, start -> StartPosition.parse(start, ZONE), StartPosition::text),
            roundTrip(
                "time:" + text, time -> StartPosition.parse(time, ZONE), StartPosition::text));
    return accepted.contains(true);
  }

  private static <T> boolean roundTrip(
      String text, Function<String, @Nullable T> parser, Function<T, String> printer) {
    T value;
    try {
      value = parser.apply(text);
    } catch (BlipException.InvalidRequest e) {
      return false;
    }
    if (value != null) {
      Checks.same(parser.apply(printer.apply(value)), value, "an id survives printing");
    }
    return value != null;
  }
}
