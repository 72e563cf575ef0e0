package io.blipmq.core.port;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LogPageTest {
  private static final long OWN_PLACE = 1;

  private final Message[] messages = {Message.of("2"), Message.of("3"), Message.of("6")};
  private final LogPage page =
      new LogPage(new long[] {2, 3, 6}, messages, new long[] {20, 30, 60}, 3, 8, 9, List.of());

  @ParameterizedTest
  @CsvSource({
    "0, 99, 9999, '[2, 3, 6]', 8, 9",
    "3, 99, 9999, '[3, 6]', 8, 9",
    "4, 7, 9999, '[6]', 7, 1",
    "4, 6, 9999, '[]', 6, 1",
    "7, 99, 9999, '[]', 8, 9",
    "2, 99, 1, '[2]', 3, 1"
  })
  void aSliceKeepsToTheLimitsOfItsRequest(
      long from, long to, int maxBytes, String offsets, long next, long place) {
    LogPage slice = page.slice(from, to, OWN_PLACE, maxBytes);

    assertThat(IntStream.range(0, slice.size()).mapToObj(slice::offset).toList())
        .hasToString(offsets);
    for (int i = 0; i < slice.size(); i++) {
      assertThat(slice.message(i).text()).isEqualTo(Long.toString(slice.offset(i)));
      assertThat(slice.arrival(i)).isEqualTo(10 * slice.offset(i));
    }
    assertThat(slice.nextOffset()).isEqualTo(next);
    assertThat(slice.place()).isEqualTo(place);
  }
}
