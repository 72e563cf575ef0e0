package io.blipmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.blipmq.api.codec.Codec;
import io.blipmq.api.codec.MalformedPayloadException;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/** Payloads from the application's mapper and from the standard mapping both arrive whole. */
final class ApplicationJsonCodecTest {
  private static final JsonMapper SNAKE =
      JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .withConfigOverride(
              LocalDate.class, date -> date.setFormat(JsonFormat.Value.forPattern("dd.MM.yyyy")))
          .build();

  record Order(@Nullable String customerName, @Nullable Integer totalCents) {}

  record Strict(String customerName, int totalCents) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Tolerant(String customerName) {}

  record Basket(String id, List<Tolerant> lines) {}

  record Dated(LocalDate day) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
  sealed interface Event {}

  record Paid(String customerName) implements Event {}

  private static Object decode(Class<?> type, String json) {
    byte[] bytes = json.getBytes(StandardCharsets.UTF_8);
    return ApplicationJsonCodec.of(SNAKE, type, false).decode(bytes, 0, bytes.length);
  }

  private static <T> void assertBothMappingsAreRead(Class<T> type, T value) {
    String standard = new String(Codec.json(type).encode(value), StandardCharsets.UTF_8);
    for (String json : List.of(standard, SNAKE.writerFor(type).writeValueAsString(value))) {
      assertThat(decode(type, json)).as(json).isEqualTo(value);
      String newer = json.substring(0, json.length() - 1) + ",\"added\":{\"later\":1}}";
      assertThat(decode(type, newer)).as(newer).isEqualTo(value);
    }
  }

  @Test
  void readsWithTheMapperThatKnowsThePayload() {
    assertBothMappingsAreRead(Order.class, new Order("ann", 4990));
    assertBothMappingsAreRead(Strict.class, new Strict("ann", 4990));
    assertBothMappingsAreRead(Tolerant.class, new Tolerant("ann"));
    assertBothMappingsAreRead(Basket.class, new Basket("b", List.of(new Tolerant("ann"))));
    assertBothMappingsAreRead(Dated.class, new Dated(LocalDate.of(2024, 2, 29)));
    assertBothMappingsAreRead(Event.class, new Paid("ann"));
  }

  /** Has the shape of a Kotlin class with default values. */
  static final class Flag {
    private final String flagName;

    Flag() {
      this("none");
    }

    private Flag(String initial) {
      flagName = initial;
    }

    public String getFlagName() {
      return flagName;
    }
  }

  @Test
  void anImmutableClassDoesNotArriveWithItsDefaultValues() {
    for (String json : List.of("{\"flag_name\":\"dark\"}", "{\"flagName\":\"dark\"}")) {
      assertThat(((Flag) decode(Flag.class, json)).getFlagName()).as(json).isEqualTo("dark");
    }
  }

  @Test
  void aBrokenPayloadFailsInsteadOfBecomingNulls() {
    assertThatThrownBy(() -> decode(Order.class, "{\"customer_name\":\"a\",\"total_cents\":\"x\"}"))
        .isInstanceOf(MalformedPayloadException.class);
    assertThatThrownBy(() -> decode(Order.class, "{\"customerName\":\"a\",\"totalCents\":\"x\"}"))
        .isInstanceOf(MalformedPayloadException.class);
  }

  @Test
  void aPayloadThatMixesBothNamingsIsLogged() {
    try (CapturedLog log = new CapturedLog()) {
      assertThat(decode(Order.class, "{\"customer_name\":\"ann\",\"totalCents\":1}"))
          .isEqualTo(new Order("ann", null));
      assertThat(log.lines()).singleElement().asString().contains("members=[totalCents]");
    }
  }

  record Bill(String customer, Integer total, LocalDate day) {}

  @Test
  void aStrictMappersRefusalStands() {
    for (JsonMapper base : List.of(JsonMapper.shared(), SNAKE)) {
      JsonMapper strict =
          base.rebuild()
              .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
              .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
              .build();
      Codec<Object> codec = ApplicationJsonCodec.of(strict, Bill.class, false);
      for (String json :
          List.of(
              "{'customer':'ann','total':49.9,'day':'2024-02-29'}",
              "{'customer':'ann','total':null,'day':'2024-02-29'}",
              "{'customer':'bob'}",
              "{'refund':7}")) {
        byte[] bytes = json.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
        assertThatThrownBy(() -> codec.decode(bytes, 0, bytes.length), "%s", json)
            .isInstanceOf(MalformedPayloadException.class);
      }
      Bill good = new Bill("ann", 49, LocalDate.of(2024, 2, 29));
      byte[] standard = Codec.json(Bill.class).encode(good);
      assertThat(codec.decode(standard, 0, standard.length)).isEqualTo(good);
    }
  }

  sealed interface Shipment {}

  record Sent(String carrierName) implements Shipment {}

  @Test
  void readsASealedInterfaceThatOnlyTheStandardMappingKnows() {
    assertThat(decode(Shipment.class, "{\"@type\":\"Sent\",\"carrierName\":\"post\"}"))
        .isEqualTo(new Sent("post"));
    assertThat(decode(Shipment.class, "[\"Mishap\",\"LOST\"]")).isEqualTo(Mishap.LOST);
  }

  enum Mishap implements Shipment {
    LOST
  }

  record Returned(String carrierName) implements Shipment {}

  /** A mapper with a module of this name is used as it is. */
  @SuppressWarnings("serial") // never serialized
  private static final class KotlinModule extends SimpleModule {}

  @Test
  void aRecordIsNotReadFromAnotherKindOfItsInterface() {
    byte[] sent = Codec.json(Shipment.class).encode(new Sent("post"));
    byte[] returned = Codec.json(Shipment.class).encode(new Returned("post"));
    JsonMapper kotlin = JsonMapper.builder().addModule(new KotlinModule()).build();
    for (JsonMapper mapper : List.of(JsonMapper.shared(), SNAKE, kotlin)) {
      Codec<Object> codec = ApplicationJsonCodec.of(mapper, Sent.class, false);
      assertThat(codec.decode(sent, 0, sent.length)).isEqualTo(new Sent("post"));
      assertThatThrownBy(() -> codec.decode(returned, 0, returned.length))
          .isInstanceOf(MalformedPayloadException.class)
          .hasMessageContaining("read the interface Shipment");
    }
  }
}
