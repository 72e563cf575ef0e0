package io.blipmq.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.codec.Codec;
import io.blipmq.api.codec.GenericType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Stored payloads of sealed interfaces keep their bytes and their meaning. Release 1.4.0 wrote the
 * samples in {@code sealed-1}. {@code -Dblipmq.fixture=write} writes a missing sample; never
 * replace one.
 */
final class StoredPayloadsTest {
  sealed interface Event {}

  record Paid(int cents) implements Event {}

  record Closed() implements Event {}

  record Undone(Event event) implements Event {}

  record Sent(Later.Change first, List<Later.Change> rest) implements Event {}

  record Envelope(Event event) {}

  /** The program after it has added an enum. */
  interface Later {
    sealed interface Change {}

    record Paid(int cents) implements Change {}

    record Closed() implements Change {}

    record Undone(Change event) implements Change {}

    enum Signal implements Change {
      STOP,
      GO {}
    }
  }

  private static final GenericType<List<Event>> EVENTS = new GenericType<>() {};
  private static final GenericType<List<Later.Change>> LATER = new GenericType<>() {};

  @ParameterizedTest
  @ValueSource(strings = {"json", "cbor", "msgpack"})
  void recordsKeepTheirNames(String format) throws IOException {
    List<Event> events = List.of(new Paid(5), new Undone(new Closed()));
    assertWrites("sealed-1/records", format, EVENTS, events);
    assertThat(read("sealed-1/records", format, EVENTS)).isEqualTo(events);
  }

  record PaidEnvelope(Paid event) {}

  @ParameterizedTest
  @ValueSource(strings = {"json", "cbor", "msgpack"})
  void membersWithoutANameAreNotWrittenButStayReadableAsTheirRecord(String format)
      throws IOException {
    assertThatThrownBy(
            () -> codec(format, new GenericType<Envelope>() {}).encode(new Envelope(new Paid(5))))
        .hasMessageContaining("would lose event");
    Event sent = new Sent(new Later.Paid(5), List.of(Later.Signal.STOP, new Later.Paid(6)));
    assertThatThrownBy(() -> codec(format, EVENTS).encode(List.of(sent)))
        .hasMessageContaining("would lose first,rest");

    assertThat(read("sealed-1/member", format, new GenericType<PaidEnvelope>() {}))
        .isEqualTo(new PaidEnvelope(new Paid(5)));
    assertThat(read("sealed-1/member-with-enum", format, new GenericType<List<Object>>() {}))
        .hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"json", "cbor", "msgpack"})
  void addingAnEnumChangesNothingForRecords(String format) throws IOException {
    List<Later.Change> events = List.of(new Later.Paid(5), new Later.Undone(new Later.Closed()));
    assertThat(read("sealed-1/records", format, LATER)).isEqualTo(events);
    assertWrites("sealed-1/records", format, LATER, events);
  }

  @ParameterizedTest
  @ValueSource(strings = {"json", "cbor", "msgpack"})
  void enumsKeepTheirNames(String format) throws IOException {
    List<Later.Change> events = List.of(Later.Signal.STOP, new Later.Undone(Later.Signal.GO));
    assertWrites("sealed-2/enums", format, LATER, events);
    assertThat(read("sealed-2/enums", format, LATER)).isEqualTo(events);
  }

  private static <T> void assertWrites(String sample, String format, GenericType<T> type, T value)
      throws IOException {
    byte[] payload = codec(format, type).encode(value);
    Path file = file(sample, format);
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(file)) {
      Files.createDirectories(file.getParent());
      Files.write(file, payload);
    }
    assertThat(file).hasBinaryContent(payload);
  }

  private static <T> T read(String sample, String format, GenericType<T> type) throws IOException {
    byte[] payload = Files.readAllBytes(file(sample, format));
    return codec(format, type).decode(payload, 0, payload.length);
  }

  private static Path file(String sample, String format) {
    return Path.of("src/test/resources", sample + "." + format);
  }

  private static <T> Codec<T> codec(String format, GenericType<T> type) {
    return switch (format) {
      case "json" -> Codec.json(type);
      case "cbor" -> Codec.cbor(type);
      default -> Codec.messagePack(type);
    };
  }
}
