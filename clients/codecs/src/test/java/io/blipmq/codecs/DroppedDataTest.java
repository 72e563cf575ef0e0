package io.blipmq.codecs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.blipmq.api.BlipException;
import io.blipmq.api.codec.Codec;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class DroppedDataTest {
  static final class Hidden {
    int cents = 5;
  }

  record Box(Hidden content) {}

  static class Order {
    public String customer = "ann";
  }

  static final class Express extends Order {
    public int fee = 5;
  }

  interface Open {}

  record Opened(int door) implements Open {}

  static final class Stamped {
    public final UUID id = UUID.randomUUID();
    private final long nanos = System.nanoTime();
    public String text = "";

    public long getNanos() {
      return nanos;
    }
  }

  static final class Constant {
    public final List<String> kinds = List.of("order");
    public String text = "";
  }

  static final class Deliberate {
    @JsonProperty(access = JsonProperty.Access.READ_ONLY)
    public final UUID id = UUID.randomUUID();

    @JsonIgnore public final Object lock = new Object();
    private final int cents;

    @JsonCreator
    Deliberate(@JsonProperty("cents") int cents) {
      this.cents = cents;
    }

    public int getCents() {
      return cents;
    }

    public int getDollars() {
      return cents / 100;
    }
  }

  /** Writes a value in two formats, which must agree, and returns the refusal if there is one. */
  private static <T> List<String> refusals(Class<T> type, T value) {
    List<String> texts = new ArrayList<>();
    for (Codec<T> codec : List.of(Codec.json(type), Codec.cbor(type), Codec.json(type))) {
      Throwable thrown = catchThrowable(() -> codec.encode(value));
      if (thrown != null) {
        assertThat(thrown).isInstanceOf(BlipException.InvalidRequest.class);
      }
      texts.add(thrown == null ? "" : thrown.getMessage().lines().findFirst().orElseThrow());
    }
    assertThat(texts).containsOnly(texts.getFirst());
    return texts.getFirst().isEmpty() ? List.of() : texts.subList(0, 1);
  }

  @Test
  void refusesAClassWithoutProperties() {
    assertThat(refusals(Box.class, new Box(new Hidden())))
        .singleElement()
        .asString()
        .contains("$Hidden would lose cents:", "add getters");
    assertThat(read(Hidden.class, "{}").cents).isEqualTo(5);
  }

  @Test
  void refusesTheLostPropertiesOfASubclass() {
    assertThat(refusals(Order.class, new Express()))
        .singleElement()
        .asString()
        .contains("$Express would lose fee:", "only the properties of Order");
    assertThat(refusals(Open.class, new Opened(1)))
        .singleElement()
        .asString()
        .contains("$Opened would lose door:");
  }

  @Test
  void refusesFieldsThatAreNeverRead() {
    assertThat(refusals(Stamped.class, new Stamped()))
        .singleElement()
        .asString()
        .contains("$Stamped would lose id:", "never read");
    assertThat(read(Stamped.class, "{\"nanos\":1,\"text\":\"kept\"}").text).isEqualTo("kept");
  }

  @Test
  void writesIfNothingIsLostByAccident() {
    assertThat(refusals(Constant.class, new Constant())).isEmpty();
    assertThat(refusals(Deliberate.class, new Deliberate(5))).isEmpty();
    assertThat(refusals(Order.class, new Order() {})).isEmpty();
    assertThat(refusals(Object.class, new Express())).isEmpty();
    assertThat(refusals(SealedRecordsTest.Event.class, new SealedRecordsTest.Paid(5))).isEmpty();
    assertThat(refusals(SealedRecordsTest.Annotated.class, new SealedRecordsTest.Noted(5)))
        .isEmpty();
  }

  static final class Gift extends Order {
    public String card = "enjoy";
  }

  @Test
  void refusesASubclassInAContainer() {
    assertThat(refusals(Order[].class, new Order[] {new Order(), null, new Gift()}))
        .singleElement()
        .asString()
        .contains("$Gift would lose card:");
  }

  sealed interface Step {}

  record Rest() implements Step {}

  record Repeat(Step step, SealedRecordsTest.Command command) implements Step {}

  record Plan(
      Step first,
      @JsonProperty("then") List<Step> rest,
      @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME) Step last) {}

  @Test
  void refusesSealedMembersThatLoseTheirKind() {
    assertThat(refusals(Plan.class, new Plan(new Rest(), List.of(), new Rest())))
        .singleElement()
        .asString()
        .contains("$Plan would lose first:", "@JsonTypeInfo");
    assertThat(refusals(Plan.class, new Plan(null, List.of(new Rest()), null)))
        .singleElement()
        .asString()
        .contains("$Plan would lose then:");
    assertThat(refusals(Step.class, new Repeat(new Rest(), SealedRecordsTest.Signal.STOP)))
        .singleElement()
        .asString()
        .contains("$Repeat would lose command:");
  }

  @Test
  void writesSealedMembersThatHoldNothing() {
    var plan = new Plan(null, List.of(), new Rest());

    assertThat(refusals(Plan.class, plan)).isEmpty();
    assertThat(read(Plan.class, new String(Codec.json(Plan.class).encode(plan), UTF_8)))
        .isEqualTo(plan);
  }

  static final class Greeted extends Order {
    public String getGreeting() {
      return "Dear " + customer;
    }
  }

  @Test
  void writesASubclassThatOnlyComputes() {
    assertThat(refusals(Order.class, new Greeted())).isEmpty();
  }

  @SuppressWarnings("ArrayRecordComponent") // Jackson reads arrays with a deserializer of their own
  record Price(int euros, Long cents, int[] sizes, List<Short> stock) {}

  private static <T> T read(Class<T> type, String json) {
    byte[] bytes = json.getBytes(UTF_8);
    return Codec.json(type).decode(bytes, 0, bytes.length);
  }

  @Test
  void aFractionDoesNotFitAWholeNumber() {
    for (String member : List.of("euros\":%s", "cents\":%s", "sizes\":[1,%s]", "stock\":[%s]")) {
      String json = "{\"" + member + "}";
      assertThat(catchThrowable(() -> read(Price.class, json.formatted("19.99"))))
          .hasMessageContaining("19.99 does not fit");
      assertThat(read(Price.class, json.formatted("2.0"))).isNotNull();
    }
  }
}
