package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.api.TlsOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.Units;
import io.blipmq.gateway.connection.auth.LoginPolicy;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The fields of one table in a list, or of a text as {@code name=a;url=b}. For a missing or invalid
 * field, it records a problem and returns a placeholder. A field that is never read is reported as
 * unknown. Only names and patterns are shown: any other value may be a secret.
 */
final class EntryFields {
  private final RawValue entry;
  private final Map<String, RawValue> members;
  private final Set<String> asked = new LinkedHashSet<>();
  private final List<String> problems = new ArrayList<>();

  /** The values of unique fields seen so far, shared by the entries of a list. */
  private final Set<List<String>> taken;

  private String label;

  private EntryFields(RawValue entry, int number, Set<List<String>> taken) {
    this.entry = entry;
    this.taken = taken;
    this.label = "entry " + number;
    this.members =
        switch (entry) {
          case RawValue.Table table -> table.members();
          case RawValue.Text(var text) -> split(text);
          default -> Map.of();
        };
  }

  /**
   * Returns the type of a key whose value is a list of tables.
   *
   * @param read builds one entry; a {@link BlipException} from it becomes a problem of that entry
   */
  static <T> KeyType<List<T>> list(String expected, Function<EntryFields, T> read) {
    return new KeyType<>(
        expected,
        raw ->
            raw instanceof RawValue.Items(var values)
                ? entries(values, read)
                : Optional.<List<T>>empty(),
        text ->
            entries(
                List.of(text.split(",", -1)).stream().<RawValue>map(RawValue.Text::new).toList(),
                read),
        list -> list.isEmpty() ? "[]" : "[" + list.size() + " not shown]",
        true);
  }

  private static <T> Optional<List<T>> entries(
      List<RawValue> values, Function<EntryFields, T> read) {
    List<WrongEntriesException.Problem> wrong = new ArrayList<>();
    List<T> entries = new ArrayList<>();
    Set<List<String>> taken = new HashSet<>();
    for (int i = 0; i < values.size(); i++) {
      RawValue value = values.get(i);
      int line = value instanceof RawValue.Table table ? table.line() : 0;
      EntryFields fields = new EntryFields(value, i + 1, taken);
      fields.read(read).ifPresent(entries::add);
      fields.problems.forEach(
          each -> wrong.add(new WrongEntriesException.Problem(line, fields.label + ": " + each)));
    }
    if (!wrong.isEmpty()) {
      throw new WrongEntriesException(wrong);
    }
    return Optional.of(List.copyOf(entries));
  }

  /** Splits a text into fields. A field without a value is true; a repeated one becomes a list. */
  private static Map<String, RawValue> split(String text) {
    Map<String, RawValue> members = new LinkedHashMap<>();
    for (String member : text.split(";", -1)) {
      int equals = member.indexOf('=');
      String name = (equals < 0 ? member : member.substring(0, equals)).strip();
      RawValue value =
          equals < 0
              ? new RawValue.Truth(true)
              : new RawValue.Text(member.substring(equals + 1).strip());
      members.merge(name, value, EntryFields::joined);
    }
    return members;
  }

  private static RawValue joined(RawValue some, RawValue more) {
    return new RawValue.Items(Stream.concat(items(some).stream(), Stream.of(more)).toList());
  }

  private static List<RawValue> items(RawValue raw) {
    return raw instanceof RawValue.Items(var items) ? items : List.of(raw);
  }

  private <T> Optional<T> read(Function<EntryFields, T> read) {
    if (members.containsValue(new RawValue.Repeated())) {
      problem("it has a field twice; begin each entry of the list with a dash");
      return Optional.empty();
    }
    try {
      T result = read.apply(this);
      members.keySet().stream().filter(member -> !asked.contains(member)).forEach(this::unknown);
      return Optional.of(result);
    } catch (BlipException.InvalidRequest e) {
      // A placeholder for a missing field causes follow-up errors; report only the first cause.
      if (problems.isEmpty()) {
        problem(String.valueOf(e.getMessage()));
      }
      return Optional.empty();
    }
  }

  private void unknown(String member) {
    problem(
        "unknown key, not shown; "
            + NearestName.of(member, List.copyOf(asked))
                .map(nearest -> "the closest known key is " + nearest)
                .orElse("known are " + String.join(", ", asked)));
  }

  /** Whether the entry is a text without any {@code =}. */
  boolean isPlainText() {
    return entry instanceof RawValue.Text(var text) && !text.contains("=");
  }

  /** Whether an earlier entry has claimed that value of a field; claims it if not. */
  boolean repeats(String field, String value) {
    return !taken.add(List.of(field, value));
  }

  static boolean isName(String text) {
    return text.matches("[A-Za-z0-9._-]{1,64}");
  }

  void problem(String what) {
    problems.add(what);
  }

  /** Reads the entry's name: letters, digits, dots, hyphens and underscores. Call it only once. */
  String name() {
    if (!(get("name").orElse(null) instanceof RawValue.Text(var name)) || !isName(name)) {
      problem("expected name, 1 to 64 letters, digits, \".\", \"_\" and \"-\"");
      return "";
    }
    label += " (" + name + ")";
    if (repeats("name", name)) {
      problem("an earlier entry has the same name; names must be unique");
    }
    return name;
  }

  Optional<String> text(String field) {
    return get(field)
        .flatMap(raw -> {
          if (raw instanceof RawValue.Text(var text)) {
            return Optional.of(withoutLineEnd(text));
          }
          problem(field + ": expected a text");
          return Optional.empty();
        });
  }

  /** Removes the final line end that a YAML block or a secret from a file has. */
  private static String withoutLineEnd(String text) {
    return text.replaceFirst("\\r?\\n$", "");
  }

  String requiredText(String field) {
    Optional<String> text = text(field);
    if (text.isEmpty() && get(field).isEmpty()) {
      problem("expected " + field);
    }
    return text.orElse("");
  }

  /** Reads a list of strings, or a single string. */
  List<String> texts(String field) {
    List<String> texts = new ArrayList<>();
    for (RawValue value : get(field).map(EntryFields::items).orElse(List.of())) {
      if (value instanceof RawValue.Text(var text)) {
        texts.add(withoutLineEnd(text));
      } else {
        problem(field + ": expected a list of strings");
      }
    }
    return texts;
  }

  /** Reads a list of topic patterns, or a single pattern. */
  List<String> patterns(String field) {
    List<String> patterns = new ArrayList<>();
    for (String text : texts(field)) {
      try {
        patterns.add(TopicName.checkPattern(text));
      } catch (BlipException.InvalidRequest e) {
        problem(field + ": " + Printable.of(String.valueOf(e.getMessage())));
      }
    }
    return patterns;
  }

  /**
   * Reads the field {@code groups}, which permits every group if it is missing.
   *
   * @param parse throws {@link BlipException.InvalidRequest} for an invalid pattern
   */
  <T> List<T> groups(Function<String, T> parse) {
    List<T> patterns = new ArrayList<>();
    for (String text : get("groups").isPresent() ? texts("groups") : List.of("*")) {
      try {
        patterns.add(parse.apply(text));
      } catch (BlipException.InvalidRequest e) {
        problem("groups: " + Printable.of(String.valueOf(e.getMessage())));
      }
    }
    return patterns;
  }

  /** Reads the limits of a login, and whether its messages name it. */
  LoginPolicy policy() {
    return new LoginPolicy(
        integer(LoginPolicy.MESSAGES, 0, LoginPolicy.MAX, 0),
        integer(LoginPolicy.BYTES, 0, LoginPolicy.MAX, 0),
        integer(LoginPolicy.CONNECTIONS, 0, LoginPolicy.MAX, 0),
        truth(LoginPolicy.SENDER));
  }

  TlsOptions tls() {
    return new TlsOptions(file("tls_ca"), file("tls_certificate"), file("tls_key"));
  }

  /** Reads a file's path, and checks it now: a cluster node opens the file only once it leads. */
  private Optional<Path> file(String field) {
    Optional<Path> file = text(field).map(Path::of);
    file.filter(path -> !Files.isReadable(path))
        .ifPresent(path -> problem(field + ": can't read " + path));
    return file;
  }

  boolean truth(String field) {
    Optional<Boolean> truth = get(field).orElse(new RawValue.Truth(false)).truth();
    if (truth.isEmpty()) {
      problem(field + ": expected true or false");
    }
    return truth.orElse(false);
  }

  int integer(String field, int least, int most, int otherwise) {
    Optional<RawValue> raw = get(field);
    if (raw.isEmpty()) {
      return otherwise;
    }
    BigInteger value =
        switch (raw.get()) {
          case RawValue.Whole(var whole) -> whole;
          case RawValue.Text(var text) when Units.inUnitOf(field, text).matches("[0-9]{1,18}") ->
              new BigInteger(Units.inUnitOf(field, text));
          default -> BigInteger.valueOf(-1);
        };
    if (value.compareTo(BigInteger.valueOf(least)) < 0
        || value.compareTo(BigInteger.valueOf(most)) > 0) {
      problem(
          field
              + ": expected an integer from "
              + least
              + " to "
              + most
              + (raw.get() instanceof RawValue.Text(var text)
                  ? Units.problem(field, text).map(why -> "; " + why).orElse("")
                  : ""));
      return otherwise;
    }
    return value.intValueExact();
  }

  /** Reads a duration field whose name ends in {@code _ms}, from 1 ms to a day. */
  Duration millis(String field, int otherwise) {
    return Duration.ofMillis(integer(field, 1, 86_400_000, otherwise));
  }

  Optional<RawValue> get(String field) {
    asked.add(field);
    return Optional.ofNullable(members.get(field));
  }
}
