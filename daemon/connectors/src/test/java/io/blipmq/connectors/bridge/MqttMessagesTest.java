package io.blipmq.connectors.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class MqttMessagesTest {
  private static MqttProperties sent(Message.Builder message) throws IOException {
    byte[] packet = MqttMessages.publish("t", message.build(), 0, false, true);
    var in = new DataInputStream(new ByteArrayInputStream(packet, 1, packet.length - 1));
    return MqttProperties.read(CloudBroker.body(in).position(3));
  }

  private static MqttProperties sent(String header, String value) throws IOException {
    return sent(Message.builder("").header(header, value));
  }

  private static Message received(String properties) throws IOException {
    return MqttMessages.message(MqttPropertiesTest.parse(properties), new byte[0], 1, false);
  }

  private static String user(String name, String value) {
    return "26 %04X '%s' %04X '%s'".formatted(name.length(), name, value.length(), value);
  }

  @ParameterizedTest
  @CsvSource({
    "0, false, false, 30 04 0001 't' 'x'",
    "0, true, true, 31 0C 0001 't' 07 26 0001 'a' 0001 'b' 'x'",
    "0x8102, true, false, 33 06 0001 't' 8102 'x'",
    "1, false, true, 32 0E 0001 't' 0001 07 26 0001 'a' 0001 'b' 'x'"
  })
  void encodesAPublish(int id, boolean retained, boolean v5, String packet) {
    Message message = Message.builder("x").header("a", "b").build();
    assertThat(MqttMessages.publish("t", message, id, retained, v5))
        .isEqualTo(MqttPeer.bytes(packet));
  }

  @Test
  void theKeyAndHeadersBecomePropertiesAndReturn() throws IOException {
    Map<String, String> headers =
        Map.of("a", "b", "content-type", "c", "response-topic", "r", "correlation-data", "AP8=");
    MqttProperties properties =
        sent(Message.builder("").key("k").headers(Headers.of(headers).with("mqtt-own", "1")));
    assertThat(properties.user()).containsExactly("blip-key", "k", "a", "b");
    assertThat(properties.text(3)).isEqualTo("c");
    assertThat(properties.text(8)).isEqualTo("r");
    assertThat(properties.binary(9)).containsExactly(0, 0xFF);

    Message back = MqttMessages.message(properties, new byte[] {7}, 1, false);
    assertThat(back.key()).contains("k");
    assertThat(back.headers().toMap()).isEqualTo(headers);
    assertThat(back.payload()).containsExactly(7);
    assertThat(back.ttlMillis()).isZero();
  }

  @Test
  void correlationDataThatIsNotBase64IsSentAsText() throws IOException {
    assertThat(sent("correlation-data", "job #1").binary(9)).asString(UTF_8).isEqualTo("job #1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "+", "#", "a/+", "a/#"})
  void omitsAResponseTopicThatMqttForbids(String topic) throws IOException {
    assertThat(sent("response-topic", topic).text(8)).isNull();
  }

  @Test
  void theExpiryIsTheTtlRoundedUp() throws IOException {
    long now = System.currentTimeMillis();
    assertThat(expiry(now - 100_000, 300_900)).isEqualTo(301);
    assertThat(expiry(now - 100_000, 1)).isOne();
    assertThat(expiry(now, 0)).isEqualTo(-1);
    assertThat(received("02 0000012C").ttlMillis()).isEqualTo(300_000);
  }

  private static long expiry(long createdMillis, long ttlMillis) throws IOException {
    var message = Message.builder("").createdMillis(createdMillis).ttlMillis(ttlMillis);
    return sent(message).number(2, -1);
  }

  @ParameterizedTest
  @CsvSource({"a, 65535", "€, 21845"})
  void aHeaderMayHave65535Bytes(String letter, int count) throws IOException {
    String longest = letter.repeat(count);
    assertThat(sent("h", longest).user()).containsExactly("h", longest);
    assertThatThrownBy(() -> sent("h", longest + "a")).isInstanceOf(BlipException.TooLarge.class);
  }

  @Test
  void refusesOnlyControlCharactersAndNoncharacters() throws IOException {
    for (int c : new int[] {0x20, 0x7E, 0xA0, 0xFDCF, 0xFDF0, 0xFFFD, 0x10000}) {
      assertThat(sent("h", Character.toString(c)).user()).endsWith(Character.toString(c));
    }
    for (int c : new int[] {0, 0x1F, 0x7F, 0x9F, 0xFDD0, 0xFDEF, 0xFFFE, 0xFFFF, 0x1FFFE}) {
      String text = Character.toString(c);
      List<Callable<?>> uses =
          List.of(
              () -> sent("h", text),
              () -> sent(text, "v"),
              () -> sent(Message.builder("").key(text)),
              () -> MqttMessages.publish(text, Message.of(""), 0, false, false));
      for (Callable<?> use : uses) {
        assertThatThrownBy(use::call).isInstanceOf(BlipException.InvalidRequest.class);
      }
    }
  }

  @Test
  void dropsUserPropertiesThatCannotBeHeaders() throws IOException {
    String longest = "n".repeat(Headers.MAX_NAME_LENGTH);
    String dropped = user("", "1") + user(longest + "n", "2") + user("mqtt-retain", "1");
    Message message = received(dropped + user(longest, "first") + user(longest, "second"));
    assertThat(message.headers().toMap()).isEqualTo(Map.of(longest, "first"));
  }

  @Test
  void userPropertiesLeaveRoomForSixHeaders() throws IOException {
    var many = IntStream.range(0, Headers.MAX_COUNT).mapToObj(i -> user("h" + i, "")).toList();
    assertThat(received(String.join("", many)).headers().size()).isEqualTo(Headers.MAX_COUNT - 6);
  }
}
