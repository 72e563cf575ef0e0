package io.blipmq.api;

import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The headers of a message: an immutable map of strings that keeps its insertion order. A message
 * can have up to {@value #MAX_COUNT} headers, and a name has 1 to {@value #MAX_NAME_LENGTH}
 * characters.
 */
public final class Headers implements Iterable<Headers.Header> {
  /** The maximum number of headers in a message. */
  public static final int MAX_COUNT = 1_000;

  /** The maximum length of a name, in characters. */
  public static final int MAX_NAME_LENGTH = 1_024;

  private static final Headers EMPTY = new Headers(new String[0]);

  /** The memory overhead of a string, in bytes. */
  static final int TEXT_BYTES = 48;

  /** Names and values, alternating. */
  private final String[] pairs;

  /** Computed lazily; 0 until then. A race is harmless, because the result is always the same. */
  private int memoryBytes;

  private Headers(String[] pairs) {
    this.pairs = pairs;
  }

  /** Returns an instance with no headers. */
  public static Headers empty() {
    return EMPTY;
  }

  /** Returns headers with the entries of a map, in its iteration order. */
  public static Headers of(Map<String, String> map) {
    Headers headers = EMPTY;
    for (var entry : map.entrySet()) {
      headers = headers.with(entry.getKey(), entry.getValue());
    }
    return headers;
  }

  /**
   * Returns headers backed by an array of alternating names and values. Intended for decoders: the
   * array is not copied.
   *
   * @throws BlipException.InvalidRequest if a name is empty, too long or repeated, or if there are
   *     too many headers
   */
  public static Headers ofPairs(String[] pairs) {
    if (pairs.length == 0) {
      return EMPTY;
    }
    if (pairs.length % 2 != 0 || pairs.length / 2 > MAX_COUNT) {
      throw new BlipException.InvalidRequest(
          pairs.length / 2 + " headers; a message has at most " + MAX_COUNT);
    }
    var names = new java.util.HashSet<String>(pairs.length);
    for (int i = 0; i < pairs.length; i += 2) {
      checkName(pairs[i]);
      if (!names.add(pairs[i])) {
        throw new BlipException.InvalidRequest("header " + pairs[i] + " appears more than once");
      }
    }
    return new Headers(pairs);
  }

  /**
   * Returns a copy with the given header added, replacing any header with the same name.
   *
   * @throws BlipException.InvalidRequest if the name is empty or too long, or if there would be too
   *     many headers
   */
  public Headers with(String name, String value) {
    checkName(name);
    int at = indexOf(name);
    if (at < 0 && size() == MAX_COUNT) {
      throw new BlipException.InvalidRequest("a message has at most " + MAX_COUNT + " headers");
    }
    String[] copy = Arrays.copyOf(pairs, at < 0 ? pairs.length + 2 : pairs.length);
    int target = at < 0 ? pairs.length : at;
    copy[target] = name;
    copy[target + 1] = value;
    return new Headers(copy);
  }

  /** Returns these headers without the named header. */
  public Headers without(String name) {
    int at = indexOf(name);
    if (at < 0) {
      return this;
    }
    String[] copy = Arrays.copyOf(pairs, pairs.length - 2);
    System.arraycopy(pairs, at + 2, copy, at, copy.length - at);
    return new Headers(copy);
  }

  /** Returns the value of the named header, if present. Names are case-sensitive. */
  public Optional<String> get(String name) {
    return Optional.ofNullable(getOrNull(name));
  }

  /** Returns the value of the named header, or null if it is absent. Does not allocate. */
  public @Nullable String getOrNull(String name) {
    int at = indexOf(name);
    return at < 0 ? null : pairs[at + 1];
  }

  /** Returns the number of headers. */
  public int size() {
    return pairs.length / 2;
  }

  /** Returns the name at the given index, from 0 to {@code size() - 1}. */
  public String name(int index) {
    return pairs[2 * index];
  }

  /** Returns the value at the given index, from 0 to {@code size() - 1}. */
  public String value(int index) {
    return pairs[2 * index + 1];
  }

  /** Returns the headers as a new map, in the same order. */
  public Map<String, String> toMap() {
    Map<String, String> map = new LinkedHashMap<>();
    forEach(header -> map.put(header.name(), header.value()));
    return map;
  }

  @Override
  public Iterator<Header> iterator() {
    return IntStream.range(0, size()).mapToObj(i -> new Header(name(i), value(i))).iterator();
  }

  int memoryBytes() {
    int bytes = memoryBytes;
    // Empty headers are shared by many threads, so avoid writing to them.
    if (bytes == 0 && pairs.length > 0) {
      for (String text : pairs) {
        bytes += textBytes(text);
      }
      memoryBytes = bytes;
    }
    return bytes;
  }

  /** Returns a string's memory size. One character beyond Latin-1 makes all take two bytes. */
  static int textBytes(String text) {
    int length = text.length();
    for (int i = 0; i < length; i++) {
      if (text.charAt(i) > 0xFF) {
        return TEXT_BYTES + 2 * length;
      }
    }
    return TEXT_BYTES + length;
  }

  private int indexOf(String name) {
    for (int i = 0; i < pairs.length; i += 2) {
      if (pairs[i].equals(name)) {
        return i;
      }
    }
    return -1;
  }

  private static void checkName(String name) {
    if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
      throw new BlipException.InvalidRequest(
          "a header name has " + name.length() + " characters; use 1 to " + MAX_NAME_LENGTH);
    }
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Headers headers && toMap().equals(headers.toMap());
  }

  @Override
  public int hashCode() {
    return toMap().hashCode();
  }

  @Override
  public String toString() {
    return toMap().toString();
  }

  /** The name and value of one header. */
  public record Header(String name, String value) {}
}
