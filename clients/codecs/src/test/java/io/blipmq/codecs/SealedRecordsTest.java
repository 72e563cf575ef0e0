package io.blipmq.codecs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import io.blipmq.api.codec.Codec;
import io.blipmq.api.codec.GenericType;
import io.blipmq.api.codec.MalformedPayloadException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.json.JsonMapper;

final class SealedRecordsTest {
  sealed interface Event {}

  sealed interface Payment extends Event {}

  record Paid(int cents) implements Payment, Event {}

  record Closed() implements Event {}

  record Undone(Paid first, Payment second, List<Event> rest) implements Event {}

  record Envelope(Event event) {}

  sealed interface Result<T> {}

  record Found<T>(T value) implements Result<T> {}

  sealed interface Twins {
    record Created() implements Twins {}
  }

  record Created() implements Twins {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, property = "kind")
  sealed interface Annotated {}

  record Noted(int cents) implements Annotated {}

  sealed interface Id {
    @JsonValue
    String text();
  }

  record UserId(String text) implements Id {}

  sealed interface Priced {
    int cents();

    default int getCents() {
      return cents();
    }
  }

  sealed interface Booking extends Priced {
    default String getKind() {
      return getClass().getSimpleName();
    }
  }

  record Credit(int cents) implements Booking {}

  record Offer(int cents, String item) implements Priced {}

  private static <T> String write(Codec<T> codec, T value) {
    return new String(codec.encode(value), UTF_8).replace('"', '\'');
  }

  private static <T> T read(Class<T> type, String json) {
    byte[] bytes = json.replace('\'', '"').getBytes(UTF_8);
    return Codec.json(type).decode(bytes, 0, bytes.length);
  }

  private static <T> void assertSurvives(Codec<T> codec, T value) {
    byte[] bytes = codec.encode(value);
    assertThat(codec.decode(bytes, 0, bytes.length)).isEqualTo(value);
  }

  @Test
  void writesTheSimpleNameAndReadsItAnywhere() {
    assertThat(write(Codec.json(Event.class), new Paid(5))).isEqualTo("{'@type':'Paid','cents':5}");
    assertThat(read(Event.class, "{'cents':5,'@type':'Paid'}")).isEqualTo(new Paid(5));
    assertThat(read(Paid.class, "{'@type':'Paid','cents':5}")).isEqualTo(new Paid(5));
  }

  @Test
  void carriesNestedAndGenericRecordsInEveryFormat() {
    Event nested = new Undone(new Paid(1), new Paid(2), List.of(new Closed(), new Paid(3)));
    assertSurvives(Codec.json(Event.class), nested);
    assertSurvives(
        Codec.json(new GenericType<Map<String, List<Event>>>() {}), Map.of("all", List.of(nested)));
    assertSurvives(Codec.json(new GenericType<Optional<Event>>() {}), Optional.of(nested));
    assertSurvives(Codec.json(Event[].class), new Event[] {nested});
    assertSurvives(Codec.cbor(Event.class), nested);
    assertSurvives(Codec.messagePack(Event.class), nested);
    assertSurvives(Codec.json(new GenericType<Result<Paid>>() {}), new Found<>(new Paid(1)));
  }

  @Test
  void refusesAMissingOrUnknownName() {
    assertThatThrownBy(() -> read(Event.class, "{'@type':'java.io.File'}"))
        .isInstanceOf(MalformedPayloadException.class)
        .hasMessage("@type java.io.File is unknown; Event permits [Closed, Paid, Undone]");
    assertThatThrownBy(() -> read(Event.class, "{}"))
        .isInstanceOf(MalformedPayloadException.class)
        .hasMessageContaining("missing type id property '@type'");
  }

  @Test
  void refusesANameThatTwoRecordsShare() {
    String[] parts = {Created.class.getName(), Twins.Created.class.getName(), "rename one"};
    assertThatThrownBy(() -> write(Codec.json(Twins.class), new Created()))
        .hasMessageContainingAll(parts);
    assertThatThrownBy(() -> read(Twins.class, "{'@type':'Created'}"))
        .isInstanceOf(MalformedPayloadException.class)
        .hasMessageContainingAll(parts);
  }

  @Test
  void addsNoNameForOtherTypesAndMappers() {
    assertThat(write(Codec.json(Paid.class), new Paid(5))).isEqualTo("{'cents':5}");
    assertThatThrownBy(() -> write(Codec.json(Envelope.class), new Envelope(new Paid(5))))
        .hasMessageContaining("would lose event");
    assertThat(write(Codec.json(Annotated.class), new Noted(5)))
        .isEqualTo("{'kind':'Noted','cents':5}");
    assertThat(write(Codec.json(Id.class), new UserId("ann"))).isEqualTo("'ann'");
    var own = JacksonCodecs.withImmutableClasses(JsonMapper.shared());
    assertThat(write(JacksonCodecs.of(own, "application/json", Event.class), new Paid(5)))
        .isEqualTo("{}");
  }

  @Test
  void addsANameOnlyWhereThePlainMappingLosesComponents() {
    assertThat(write(Codec.json(Booking.class), new Credit(5)))
        .isEqualTo("{'cents':5,'kind':'Credit'}");
    Iterator<Event> events = List.<Event>of(new Paid(5)).iterator();
    assertThat(write(Codec.json(new GenericType<Iterator<Event>>() {}), events))
        .isEqualTo("[{'cents':5}]");
    assertSurvives(Codec.json(Priced.class), new Offer(5, "tea"));
  }

  @Test
  void readsAMissingNumberAsZeroButRefusesNull() {
    assertThat(read(Paid.class, "{}")).isEqualTo(new Paid(0));
    assertThatThrownBy(() -> read(Paid.class, "{'cents':null}"))
        .isInstanceOf(MalformedPayloadException.class);
  }

  sealed interface Command {}

  record Move(int steps) implements Command {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Back(int steps) implements Command {}

  record Any(@JsonProperty("@type") String kind) implements Command {}

  record Aliased(@JsonAlias("@type") String kind) implements Command {}

  record Unknown(@JsonAnySetter Map<String, Object> members) implements Command {}

  enum Signal implements Command {
    STOP
  }

  private static <T> void assertRefused(Codec<T> writer, T value, Codec<?> reader) {
    byte[] bytes = writer.encode(value);
    assertThatThrownBy(() -> reader.decode(bytes, 0, bytes.length))
        .isInstanceOf(MalformedPayloadException.class)
        .hasMessageContaining("read the interface");
  }

  @Test
  void aRecordMayReadTheKindByAnAliasOrWithAllOtherMembers() {
    byte[] back = Codec.json(Command.class).encode(new Back(2));

    assertThat(Codec.json(Aliased.class).decode(back, 0, back.length).kind()).isEqualTo("Back");
    assertThat(Codec.json(Unknown.class).decode(back, 0, back.length).members())
        .isEqualTo(Map.of("@type", "Back", "steps", 2));
  }

  @Test
  void refusesAnotherRecordOfTheSameInterface() {
    assertThatThrownBy(() -> read(Paid.class, "{'cents':5,'more':{},'@type':'Undone'}"))
        .hasMessageStartingWith("@type Undone is not Paid; read the interface Event");
    assertRefused(Codec.json(Event.class), new Paid(5), Codec.json(Closed.class));
    assertRefused(Codec.cbor(Event.class), new Closed(), Codec.cbor(Paid.class));
    assertRefused(Codec.messagePack(Event.class), new Closed(), Codec.messagePack(Paid.class));
    assertRefused(Codec.json(Command.class), new Move(1), Codec.json(Back.class));
    Event[] mixed = {new Paid(1), new Closed()};
    assertRefused(Codec.json(Event[].class), mixed, Codec.json(Paid[].class));
    assertThatThrownBy(() -> read(Event.class, "{'first':{'@type':'Closed'},'@type':'Undone'}"))
        .hasMessageContaining("read the interface");
  }

  sealed interface Fare {
    default int getCents() {
      return 0;
    }
  }

  record Single(int cents) implements Fare {}

  record Return(int cents) implements Fare {}

  @Test
  void aRecordIgnoresEveryOtherName() {
    for (String name :
        List.of("'Gone'", "'Move'", "7", "null", "['Closed']", "{'@type':'Closed'}")) {
      assertThat(read(Paid.class, "{'@type':" + name + ",'cents':5}")).isEqualTo(new Paid(5));
    }
    assertThat(read(Undone.class, "{'first':{'@type':'Paid','cents':5}}").first())
        .isEqualTo(new Paid(5));
    assertThat(read(Single.class, "{'@type':'Return','cents':5}")).isEqualTo(new Single(5));
    assertThat(read(Any.class, "{'@type':'Move'}")).isEqualTo(new Any("Move"));
  }

  @Test
  void carriesEnumsBesideRecords() {
    assertThat(write(Codec.json(Command.class), Signal.STOP)).isEqualTo("['Signal','STOP']");
    for (Command command : List.of(Signal.STOP, new Move(3))) {
      assertSurvives(Codec.json(Command.class), command);
      assertSurvives(Codec.json(Command[].class), new Command[] {command});
    }
  }

  sealed interface Entry {}

  record Logged(Command command) implements Entry {}

  record Script(
      @JsonDeserialize(using = CommandReader.class) Command first,
      @JsonDeserialize(contentUsing = CommandReader.class) List<Command> rest)
      implements Entry {}

  static final class CommandReader extends ValueDeserializer<Command> {
    @Override
    public Command deserialize(JsonParser parser, DeserializationContext context) {
      var node = context.readTree(parser);
      return node.isString()
          ? Signal.valueOf(node.asString())
          : new Move(node.get("steps").asInt());
    }
  }

  @Test
  void aMemberWithoutANameKeepsItsOwnReader() {
    String stored = "{'@type':'Script','first':{'steps':3},'rest':['STOP',{'steps':1}]}";
    var script = new Script(new Move(3), List.of(Signal.STOP, new Move(1)));

    assertThat(write(Codec.json(Entry.class), script)).isEqualTo(stored);
    assertThat(read(Entry.class, stored)).isEqualTo(script);
  }

  sealed interface Unit {
    static Unit valueOf(String name) {
      return Metric.valueOf(name);
    }
  }

  enum Metric implements Unit {
    METER
  }

  record Measured(Unit unit) implements Entry {}

  @Test
  void anInterfaceOfEnumsReadsTextWithItsFactory() {
    assertThat(read(Unit.class, "'METER'")).isEqualTo(Metric.METER);
    assertThat(read(Entry.class, "{'@type':'Measured','unit':'METER'}"))
        .isEqualTo(new Measured(Metric.METER));
  }

  @Test
  void readsAMemberFromBeforeItsInterfaceHadAnEnum() {
    assertThat(read(Entry.class, "{'@type':'Logged','command':{'@type':'Move','steps':3}}"))
        .isEqualTo(new Logged(new Move(3)));
  }
}
