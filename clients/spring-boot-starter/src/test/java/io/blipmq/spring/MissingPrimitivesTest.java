package io.blipmq.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.annotation.JacksonStdImpl;
import tools.jackson.databind.deser.std.StdDeserializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/** What a listener gets if a payload lacks a primitive that the application's mapper demands. */
final class MissingPrimitivesTest {
  private static final String PREFIX = "spring.jackson.deserialization.";
  private static final String STRICT = PREFIX + "fail-on-null-for-primitives=true";
  private static final String UNSET = "unrelated=true";
  private static final JsonMapper DEMANDING =
      JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .addModule(new SimpleModule().addDeserializer(long.class, new DemandedLong()))
          .build();

  @AutoClose private final CapturedLog log = new CapturedLog();

  /** Refuses a missing value, as Spring Boot's version of Jackson does. This build's does not. */
  @JacksonStdImpl
  private static final class DemandedLong extends StdDeserializer<Long> {
    DemandedLong() {
      super(long.class);
    }

    @Override
    public Long deserialize(JsonParser parser, DeserializationContext context) {
      return parser.getLongValue();
    }

    @Override
    public Object getNullValue(DeserializationContext context) {
      return context.reportInputMismatch(this, "null is not a long");
    }

    @Override
    public Object getEmptyValue(DeserializationContext context) {
      return 0L;
    }
  }

  record Price(long netCents) {}

  static class Catalog {
    final List<Long> cents = new CopyOnWriteArrayList<>();
    final CountDownLatch ended = new CountDownLatch(1);

    @BlipListener(topic = "prices", group = "catalog")
    void update(Price price) {
      if (price.netCents() < 0) {
        ended.countDown();
      } else {
        cents.add(price.netCents());
      }
    }
  }

  private static List<Long> received(JsonMapper mapper, String property, String... payloads) {
    var catalog = new Catalog();
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(BlipAutoConfiguration.class))
        .withPropertyValues("blipmq.url=mem:", property)
        .withBean(JsonMapper.class, () -> mapper)
        .withBean(Catalog.class, () -> catalog)
        .run(context -> {
          BlipMQ broker = context.getBean(BlipMQ.class);
          for (String payload : payloads) {
            broker.publish("prices", payload.replace('\'', '"'));
          }
          broker.publish("prices", mapper.writeValueAsString(new Price(-1)));
          catalog.ended.await();
        });
    return catalog.cents;
  }

  @ParameterizedTest
  @ValueSource(strings = {STRICT, PREFIX + "FAIL_ON_NULL_FOR_PRIMITIVES=true"})
  void thePropertyMakesItABadPayload(String property) {
    assertThat(
            received(DEMANDING, property, "{}", "{'price':9}", "{'net_cents':5}", "{'netCents':6}"))
        .containsExactly(5L, 6L);
  }

  @Test
  void otherwiseItIsZeroWithOneWarning() {
    assertThat(received(DEMANDING, UNSET, "{}", "{'price':9}")).containsExactly(0L, 0L);
    assertThat(log.lines())
        .filteredOn(line -> line.contains("event=json_members_missing"))
        .singleElement()
        .asString()
        .contains("members=[net_cents]", STRICT);
  }

  @Test
  void aPayloadThatIsWholeOrThatTheMapperAcceptsGetsNoWarning() {
    assertThat(received(DEMANDING, UNSET, "{'netCents':6}")).containsExactly(6L);
    assertThat(received(JsonMapper.shared(), STRICT, "{}")).containsExactly(0L);
    assertThat(log.lines()).noneMatch(line -> line.contains("json_members_missing"));
  }
}
