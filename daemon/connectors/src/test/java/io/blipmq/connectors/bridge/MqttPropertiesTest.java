package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The encodings of MQTT 5, sections 1.5 and 2.2.2. */
final class MqttPropertiesTest {
  /** Reads properties that are given without their length. */
  static MqttProperties parse(String notation) throws IOException {
    byte[] bytes = MqttPeer.bytes(notation);
    var out = new ByteArrayOutputStream();
    MqttProperties.writeVariable(out, bytes.length);
    out.writeBytes(bytes);
    out.write(42);
    ByteBuffer body = ByteBuffer.wrap(out.toByteArray());
    MqttProperties properties = MqttProperties.read(body);
    assertThat(body.remaining()).as("the payload after the properties").isOne();
    return properties;
  }

  @ParameterizedTest
  @CsvSource({"01 17 19 24 25 28 29 2A, 81", "13 21 22 23, 8102", "02 11 18 27, 81020304"})
  void readsUnsignedNumbers(String ids, String value) throws IOException {
    for (String id : ids.split(" ", -1)) {
      assertThat(parse(id + value).number(Integer.parseInt(id, 16), -1))
          .isEqualTo(Long.parseLong(value, 16));
    }
  }

  @Test
  void readsTextsAndBytesAndSkipsSubscriptionIdentifiers() throws IOException {
    for (int id : new int[] {0x03, 0x08, 0x12, 0x15, 0x1A, 0x1C, 0x1F}) {
      assertThat(parse("0B FFFFFF7F %02X 0002 'ä'".formatted(id)).text(id)).isEqualTo("ä");
    }
    assertThat(parse("09 8001" + "07".repeat(0x8001)).binary(9)).hasSize(0x8001);
    assertThat(parse("26 0001 'a' 0001 'b' 26 0001 'a' 0000").user())
        .containsExactly("a", "b", "a", "");
  }

  @Test
  void aMissingPropertyHasItsDefault() throws IOException {
    MqttProperties none = parse("");
    assertThat(none.number(2, 7)).isEqualTo(7);
    assertThat(none.text(3)).isNull();
    assertThat(none.binary(9)).isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "'', malformed",
    "03 0101, malformed",
    "02 2100 00, malformed",
    "8080808000, malformed",
    "02 0400, unknown property 4"
  })
  void refusesInvalidProperties(String bytes, String problem) {
    assertThatThrownBy(() -> MqttProperties.read(ByteBuffer.wrap(MqttPeer.bytes(bytes))))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(problem);
  }

  @ParameterizedTest
  @CsvSource({"0, 00", "127, 7F", "128, 8001", "16383, FF7F", "16384, 808001"})
  void writesALengthInTheFewestBytes(int length, String bytes) {
    var out = new ByteArrayOutputStream();
    MqttProperties.writeVariable(out, length);
    assertThat(out.toByteArray()).isEqualTo(MqttPeer.bytes(bytes));
  }

  @Test
  void writesEachKindOfProperty() {
    var out = new ByteArrayOutputStream();
    new MqttProperties()
        .withShort(0x21, 0x8102)
        .withInt(0x11, 0x81020304L)
        .withText(3, "ä")
        .withUser("a", "b")
        .withBinary(9, new byte[0x102])
        .writeTo(out);
    String head = "9902 21 8102 11 81020304 03 0002 'ä' 26 0001 'a' 0001 'b' 09 0102";
    assertThat(out.toByteArray()).isEqualTo(MqttPeer.bytes(head + "00".repeat(0x102)));
  }

  @Test
  void describesAReasonOnOneLine() throws IOException {
    assertThat(parse("").describe(5)).isEqualTo(", reason 0x05");
    assertThat(parse("1F 0002 'no'").describe(0x8A)).isEqualTo(", reason 0x8A (no)");
    assertThat(parse("1F 0003 'a\nb'").describe(0x80)).doesNotContain("\n");
  }
}
