package io.blipmq.codecs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.blipmq.api.codec.Codec;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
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

  /** Writes a value in two formats, and returns the warnings. */
  private static <T> List<String> warnings(Class<T> type, T value) {
    var printed = new ByteArrayOutputStream();
    PrintStream err = System.err;
    System.setErr(new PrintStream(printed, true, UTF_8));
    try {
      Codec.json(type).encode(value);
      Codec.cbor(type).encode(value);
    } finally {
      System.setErr(err);
    }
    return printed
        .toString(UTF_8)
        .lines()
        .filter(line -> line.contains("codec_drops_data"))
        .toList();
  }

  @Test
  void warnsOnceOfAClassWithoutProperties() {
    assertThat(warnings(Box.class, new Box(new Hidden())))
        .singleElement()
        .asString()
        .contains("$Hidden members=cents ", "add getters");
    assertThat(Codec.json(Hidden.class).encode(new Hidden())).asString(UTF_8).isEqualTo("{}");
  }

  @Test
  void warnsOnceOfTheLostPropertiesOfASubclass() {
    assertThat(warnings(Order.class, new Express()))
        .singleElement()
        .asString()
        .contains("$Express members=fee ", "only the properties of Order");
    assertThat(warnings(Open.class, new Opened(1)))
        .singleElement()
        .asString()
        .contains("$Opened members=door ");
  }

  @Test
  void warnsOnceOfFieldsThatAreNeverRead() {
    assertThat(warnings(Stamped.class, new Stamped()))
        .singleElement()
        .asString()
        .contains("$Stamped members=id,nanos ", "never read");
  }

  @Test
  void isSilentIfNothingIsLostByAccident() {
    assertThat(warnings(Deliberate.class, new Deliberate(5))).isEmpty();
    assertThat(warnings(Order.class, new Order() {})).isEmpty();
    assertThat(warnings(Object.class, new Express())).isEmpty();
    assertThat(warnings(SealedRecordsTest.Event.class, new SealedRecordsTest.Paid(5))).isEmpty();
    assertThat(warnings(SealedRecordsTest.Annotated.class, new SealedRecordsTest.Noted(5)))
        .isEmpty();
  }

  static final class Gift extends Order {
    public String card = "enjoy";
  }

  @Test
  void warnsOfASubclassInAContainer() {
    assertThat(warnings(Order[].class, new Order[] {new Order(), null, new Gift()}))
        .singleElement()
        .asString()
        .contains("$Gift members=card ");
  }

  sealed interface Step {}

  record Rest() implements Step {}

  record Repeat(Step step, SealedRecordsTest.Command command) implements Step {}

  record Plan(
      Step first,
      @JsonProperty("then") List<Step> rest,
      @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME) Step last) {}

  @Test
  void warnsOnceOfSealedMembersThatLoseTheirKind() {
    assertThat(warnings(Plan.class, new Plan(new Rest(), List.of(), new Rest())))
        .singleElement()
        .asString()
        .contains("$Plan members=first,then ", "@JsonTypeInfo");
    assertThat(warnings(Step.class, new Repeat(new Rest(), SealedRecordsTest.Signal.STOP)))
        .singleElement()
        .asString()
        .contains("$Repeat members=command ");
  }
}
