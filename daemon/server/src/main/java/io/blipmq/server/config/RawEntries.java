package io.blipmq.server.config;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntBiFunction;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamLocation;

/**
 * Converts the tokens of a configuration file into entries: top-level keys, and the keys of
 * top-level tables. A deeper table becomes a single value that no key accepts.
 */
final class RawEntries {
  /** Thrown if the text is not a table of keys, or continues after one. */
  static final class NotATable extends Exception {
    private static final long serialVersionUID = 1;
    private final int line;

    NotATable(int line) {
      super("line " + line);
      this.line = line;
    }

    int line() {
      return line;
    }
  }

  private final ToIntBiFunction<String, TokenStreamLocation> lines;
  private final List<RawEntry> entries = new ArrayList<>();

  /** Creates a reader; {@code lines} finds a key's line from its path and the parser's location. */
  RawEntries(ToIntBiFunction<String, TokenStreamLocation> lines) {
    this.lines = lines;
  }

  /** Reads to the end. An empty file has no entries. */
  List<RawEntry> read(JsonParser parser) throws NotATable {
    JsonToken first = parser.nextToken();
    if (first == null || (isEmpty(parser) && parser.nextToken() == null)) {
      return List.of();
    }
    if (first != JsonToken.START_OBJECT) {
      throw new NotATable(line("", parser));
    }
    readTable("", parser);
    if (parser.nextToken() != null) {
      throw new NotATable(line("", parser));
    }
    return List.copyOf(entries);
  }

  private void readTable(String table, JsonParser parser) {
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String path = table.isEmpty() ? parser.currentName() : table + "." + parser.currentName();
      int line = line(path, parser);
      boolean isTable = parser.nextToken() == JsonToken.START_OBJECT;
      boolean namesTable = table.isEmpty() && ConfigKeys.tables().contains(path);
      if (isTable && namesTable) {
        readTable(path, parser);
      } else if (isTable && path.equals(ConfigKeys.AUTH_CERTIFICATE)) {
        int before = entries.size();
        readTable(path, parser);
        if (entries.size() == before) {
          // Reported as a mistake, because without any rules a certificate permits every topic.
          entries.add(new RawEntry(path, line, new RawValue.Other("an empty table")));
        }
      } else if (!namesTable || !isEmpty(parser)) {
        entries.add(new RawEntry(path, line, value(path, parser)));
      }
    }
  }

  /** Returns whether the value is empty, as a YAML table is when all its keys are commented out. */
  private static boolean isEmpty(JsonParser parser) {
    return parser.currentToken() == JsonToken.VALUE_NULL
        || (parser.currentToken() == JsonToken.VALUE_STRING && parser.getString().isEmpty());
  }

  /** Reads the current value, and leaves the parser on its last token. */
  private RawValue value(String path, JsonParser parser) {
    return switch (parser.currentToken()) {
      case VALUE_STRING -> new RawValue.Text(parser.getString());
      case VALUE_NUMBER_INT -> new RawValue.Whole(parser.getBigIntegerValue());
      case VALUE_TRUE -> new RawValue.Truth(true);
      case VALUE_FALSE -> new RawValue.Truth(false);
      case START_ARRAY -> items(path, parser);
      case VALUE_NUMBER_FLOAT -> number(parser.getDoubleValue());
      case VALUE_NULL -> new RawValue.Other("nothing");
      case START_OBJECT -> {
        parser.skipChildren();
        yield new RawValue.Other("a table");
      }
      default -> new RawValue.Other("something else");
    };
  }

  /** Accepts whole floats, because templating tools write integers as {@code 1.048576e+06}. */
  private static RawValue number(double value) {
    return value == Math.rint(value) && Math.abs(value) <= 0x1p53
        ? new RawValue.Whole(BigInteger.valueOf((long) value))
        : new RawValue.Other("a fraction");
  }

  private RawValue items(String path, JsonParser parser) {
    List<RawValue> values = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      values.add(
          parser.currentToken() == JsonToken.START_OBJECT
              ? table(path + "[" + values.size() + "]", parser)
              : single(path, parser));
    }
    return new RawValue.Items(values);
  }

  /** Reads one element of a list. No key accepts a nested list. */
  private RawValue single(String path, JsonParser parser) {
    if (parser.currentToken() == JsonToken.START_ARRAY) {
      parser.skipChildren();
      return new RawValue.Other("a list");
    }
    return value(path, parser);
  }

  private RawValue table(String path, JsonParser parser) {
    int line = line(path, parser);
    Map<String, RawValue> members = new LinkedHashMap<>();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      RawValue value =
          switch (parser.nextToken()) {
            case START_ARRAY -> singles(path, parser);
            case START_OBJECT -> table(path, parser);
            default -> value(path, parser);
          };
      members.merge(name, value, (one, other) -> new RawValue.Repeated());
    }
    return new RawValue.Table(line, members);
  }

  private RawValue singles(String path, JsonParser parser) {
    List<RawValue> values = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      values.add(single(path, parser));
    }
    return new RawValue.Items(values);
  }

  private int line(String path, JsonParser parser) {
    return lines.applyAsInt(path, parser.currentTokenLocation());
  }
}
