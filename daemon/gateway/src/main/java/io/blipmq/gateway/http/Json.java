package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import io.blipmq.wire.JsonWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.Writer;
import java.nio.CharBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.json.JsonFactory;

/** Reads JSON with a streaming parser, and renders JSON responses. Stateless. */
public final class Json {
  private static final int DEEPEST = 16;
  private static final int LONGEST_NAME = 4_096;
  private static final int LONGEST_NUMBER = 32;
  private static final int START_CHARS = 4_096;

  /** Copying a string out of the parser, and quoting it, takes over ten bytes per character. */
  private static final long LONGEST_STRING =
      Math.max(2 << 20, Runtime.getRuntime().maxMemory() / 24);

  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(DEEPEST)
                  .maxNameLength(LONGEST_NAME)
                  .maxNumberLength(LONGEST_NUMBER)
                  .build())
          .build();

  private Json() {}

  /** Returns the JSON that a function writes, as bytes. */
  public static ByteBuf bytes(Consumer<JsonWriter> content) {
    JsonWriter json = new JsonWriter();
    content.accept(json);
    return Unpooled.wrappedBuffer(json.view());
  }

  /**
   * Reads exactly one object.
   *
   * @param what its name in error messages
   * @throws BlipException.InvalidRequest if the input is anything else, or has an unknown member
   */
  public static void object(String what, byte[] bytes, int from, int length, Member member) {
    try (JsonParser json = FACTORY.createParser(ObjectReadContext.empty(), bytes, from, length)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw new BlipException.InvalidRequest(what + " is not a JSON object");
      }
      members(what, json, member);
      if (json.nextToken() != null) {
        throw new BlipException.InvalidRequest(what + " has extra data after its JSON object");
      }
    } catch (JacksonException e) {
      throw new BlipException.InvalidRequest(
          what
              + " is not valid JSON: "
              + String.valueOf(e.getOriginalMessage()).lines().findFirst().orElse(""));
    }
  }

  /** Reads the members of an object whose opening brace has been read. */
  public static void members(String what, JsonParser json, Member member) {
    while (json.nextToken() != JsonToken.END_OBJECT) {
      String name = json.currentName();
      json.nextToken();
      if (!member.read(name, json)) {
        throw new BlipException.InvalidRequest(what + " has an unknown member \"" + name + "\"");
      }
    }
  }

  /** Treats members whose value is {@code null} as absent, as many serializers mean them. */
  public static Member skipNull(Member member) {
    return (name, json) -> json.currentToken() == JsonToken.VALUE_NULL || member.read(name, json);
  }

  /** Returns whether the current value is a string whose copies could fill the heap. */
  public static boolean isHuge(JsonParser json) {
    return json.currentToken() == JsonToken.VALUE_STRING && json.getStringLength() > LONGEST_STRING;
  }

  /** Passes on the characters of the current string, without copying it. */
  public static void forEachChar(JsonParser json, IntConsumer each) {
    json.getString(
        new Writer() {
          @Override
          public void write(char[] chars, int from, int length) {
            CharBuffer.wrap(chars, from, length).chars().forEach(each);
          }

          @Override
          public void flush() {}

          @Override
          public void close() {}
        });
  }

  /** Returns the current string, or only its first characters if it is {@link #isHuge huge}. */
  public static String stringOrStart(String name, JsonParser json) {
    if (!isHuge(json)) {
      return string(name, json);
    }
    var start = new StringBuilder();
    forEachChar(
        json,
        each -> {
          if (start.length() < START_CHARS) {
            start.append((char) each);
          }
        });
    return start.toString();
  }

  /** Returns the current value as a string, and refuses a {@link #isHuge huge} one. */
  public static String string(String name, JsonParser json) {
    if (isHuge(json)) {
      throw new BlipException.InvalidRequest(
          "%s has %s characters, far more than a valid value; shorten it"
              .formatted(name, json.getStringLength()));
    }
    return anyString(name, json);
  }

  /** Like {@link #string}, for a caller that has checked the length. */
  public static String anyString(String name, JsonParser json) {
    if (json.currentToken() != JsonToken.VALUE_STRING) {
      throw new BlipException.InvalidRequest(name + " is not a string");
    }
    return json.getString();
  }

  /**
   * Returns the current value as an integer. If the name has a unit, the value may also be a string
   * with a unit: {@code "ttl_ms":"30s"}.
   */
  public static long number(String name, JsonParser json, long least, long most) {
    JsonToken token = json.currentToken();
    boolean hasUnit = name.endsWith("_ms") || name.endsWith("_bytes");
    if (token == JsonToken.VALUE_STRING && hasUnit) {
      return Values.number(name, string(name, json), least, most);
    }
    if (token == JsonToken.VALUE_NUMBER_INT) {
      return Values.number(name, json.getString(), least, most);
    }
    if (token == JsonToken.VALUE_NUMBER_FLOAT && json.getString().endsWith(".0")) {
      String text = json.getString();
      return Values.number(name, text.substring(0, text.length() - ".0".length()), least, most);
    }
    throw new BlipException.InvalidRequest(
        name + " is not an integer; use one from " + least + " to " + most);
  }

  /** Returns the current value as an array of numbers. */
  public static List<Long> numbers(String name, JsonParser json, int most) {
    List<Long> numbers = new ArrayList<>();
    elements(name, json, most, () -> numbers.add(number(name, json, 0, Long.MAX_VALUE >> 1)));
    return numbers;
  }

  /** Returns the current value as an array of strings. */
  public static List<String> strings(String name, JsonParser json, int most) {
    List<String> strings = new ArrayList<>();
    elements(name, json, most, () -> strings.add(string(name, json)));
    return strings;
  }

  /** Runs {@code next} at each element of the current value, which must be an array. */
  public static void elements(String name, JsonParser json, int most, Runnable next) {
    if (json.currentToken() != JsonToken.START_ARRAY) {
      throw new BlipException.InvalidRequest(name + " is not an array");
    }
    for (int count = 0; json.nextToken() != JsonToken.END_ARRAY; count++) {
      if (count == most) {
        throw new BlipException.TooLarge(
            name + " has more than " + most + " elements; send several requests");
      }
      next.run();
    }
  }

  /** Reads the value of a member; returns false if the name is unknown. */
  @FunctionalInterface
  public interface Member {
    boolean read(String name, JsonParser json);
  }
}
