package io.blipmq.gateway.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An oversized JSON string is refused by its length, before copies of it can fill the heap. */
final class LongStringsTest {
  private static final int LIMIT = 1 << 20;
  private static final String LONG = "x".repeat(2 * LIMIT) + "€";

  @Test
  void aBatchRefusesALongPayloadByItsLength() {
    byte[] body = json("{'payload':'a'}\n{'payload':'" + LONG + "'}");
    assertThatThrownBy(() -> LineBatch.read(body, LIMIT))
        .isInstanceOf(BlipException.TooLarge.class)
        .hasMessageContainingAll("line 2: payload has 2097153 characters", "limit 1048576");
  }

  @Test
  void aScheduleRefusesALongPayloadByItsLength() {
    byte[] body = json("{'cron':'0 6 * * *','topic':'a','message':{'payload':'" + LONG + "'}}");
    assertThatThrownBy(() -> ScheduleRequests.read("s", body, LIMIT))
        .isInstanceOf(BlipException.TooLarge.class)
        .hasMessageContaining("payload has 2097153 characters");
  }

  @ParameterizedTest
  @ValueSource(strings = {"topic", "payload", "encoding", "key", "ttl_ms", "delay_ms"})
  void aLineWithATopicRefusesAnyLongMember(String name) {
    byte[] body = json("{'" + name + "':'" + LONG + "'}");
    assertThatThrownBy(() -> MessageJson.readAddressed(body, 0, body.length, LIMIT))
        .isInstanceOf(BlipException.TooLarge.class)
        .hasMessageContaining(name + " has 2097153 characters");
  }

  @Test
  void theLargestPayloadFitsInBase64AndInEscapes() {
    String base64 = Base64.getEncoder().encodeToString(new byte[3 * LIMIT]);
    byte[] encoded = json("{'encoding':'base64','payload':'" + base64 + "'}");
    assertThat(LineBatch.read(encoded, 3 * LIMIT).getFirst().size()).isEqualTo(3 * LIMIT);
    byte[] escaped = json("{'payload':'" + "\\u0001".repeat(LIMIT) + "'}");
    assertThat(LineBatch.read(escaped, LIMIT).getFirst().size()).isEqualTo(LIMIT);
  }

  @Test
  void aBatchLeavesLongKeysAndHeadersToTheTopic() {
    byte[] body = json("{'payload':'','key':'" + LONG + "','headers':{'payload':'" + LONG + "'}}");
    Message message = LineBatch.read(body, LIMIT).getFirst();
    assertThat(message.key()).contains(LONG);
    assertThat(message.headers().get("payload")).contains(LONG);
  }

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }
}
