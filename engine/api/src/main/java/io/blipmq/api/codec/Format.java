package io.blipmq.api.codec;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Defines how values of one type are encoded in messages: a codec, the content codings applied to
 * its output, and how messages declare both. Instances are immutable and thread-safe; the {@code
 * with…} methods return modified copies.
 *
 * <p>Decoding follows the format that a message declares in its headers or envelope, and falls back
 * to this format's codec if the message declares none. Publishers can therefore change their format
 * before consumers are updated.
 */
public final class Format<T> {
  /** The default for {@link #withMaxDecodedBytes}, 16 MiB. */
  public static final int DEFAULT_MAX_DECODED_BYTES = 16 << 20;

  private final Codec<T> codec;
  private final List<ContentCoding> codings;
  private final Description description;
  private final int maxDecodedBytes;

  private Format(
      Codec<T> codec, List<ContentCoding> codings, Description description, int maxDecodedBytes) {
    if (codings.size() > EnvelopeDescriptor.MAX_CODINGS) {
      throw new IllegalArgumentException(
          codings.size() + " content codings; use at most " + EnvelopeDescriptor.MAX_CODINGS);
    }
    if (!codings.isEmpty() && description == Description.NONE) {
      throw new IllegalArgumentException(
          "content codings " + codings + " require a description; use HEADERS or ENVELOPE");
    }
    if (!codings.isEmpty() && codec instanceof ReferenceCodec<T>) {
      throw new IllegalArgumentException("Codec.reference() does not support content codings");
    }
    this.codec = codec;
    this.codings = codings;
    this.description = description;
    this.maxDecodedBytes = maxDecodedBytes;
  }

  /** Returns a format that uses the given codec without codings, and declares it in headers. */
  public static <T> Format<T> of(Codec<T> codec) {
    checkName("content type", codec.contentType(), "/+.-");
    return new Format<>(codec, List.of(), Description.HEADERS, DEFAULT_MAX_DECODED_BYTES);
  }

  /**
   * Returns a copy that applies the given codings in order, instead of the current ones. Pass none
   * to remove them.
   */
  public Format<T> with(ContentCoding... codings) {
    for (ContentCoding coding : codings) {
      checkName("content coding", coding.name(), ".-_");
    }
    return new Format<>(codec, List.of(codings), description, maxDecodedBytes);
  }

  /** Returns a copy whose messages declare their format in the given way. */
  public Format<T> describedBy(Description description) {
    return new Format<>(codec, codings, description, maxDecodedBytes);
  }

  /**
   * Returns a copy that refuses payloads that content codings expand to more than the given size,
   * which must be at least 1.
   */
  public Format<T> withMaxDecodedBytes(int bytes) {
    if (bytes < 1) {
      throw new IllegalArgumentException("maximum decoded size is " + bytes + "; use 1 or more");
    }
    return new Format<>(codec, codings, description, bytes);
  }

  /** Returns the codec. */
  public Codec<T> codec() {
    return codec;
  }

  /** Returns the content codings in the order in which they are applied. */
  public List<ContentCoding> codings() {
    return codings;
  }

  /** Returns how messages declare their format. */
  public Description description() {
    return description;
  }

  /**
   * Encodes a value as a payload and the headers that describe it.
   *
   * @throws RuntimeException if the codec or a coding throws it
   */
  @SuppressWarnings("ReferenceEquality") // a coding returns the same array to skip a payload
  public Encoded encode(T value) {
    byte[] bytes = codec.encode(value);
    List<String> applied = List.of();
    for (ContentCoding coding : codings) {
      byte[] coded = coding.encode(bytes);
      if (coded != bytes) {
        applied = applied.isEmpty() ? new ArrayList<>(codings.size()) : applied;
        applied.add(coding.name());
        bytes = coded;
      }
    }
    if (description == Description.HEADERS) {
      return new Encoded(bytes, codec.contentType(), String.join(", ", applied));
    }
    // Wrap a payload that happens to start like an envelope, or consumers would misread it.
    if (description == Description.ENVELOPE || EnvelopeDescriptor.begins(bytes, 0, bytes.length)) {
      bytes = Envelope.wrap(codec.contentType(), applied, bytes);
    }
    return new Encoded(bytes, "", "");
  }

  /**
   * Decodes the value in {@code array[start, start + length)}.
   *
   * @param contentType the {@code content-type} header, or null if there is none
   * @param contentEncoding the {@code content-encoding} header, or null if there is none
   * @throws MalformedPayloadException if the bytes do not match the declared format, or if this
   *     format cannot decode them
   */
  public T decode(
      byte[] array,
      int start,
      int length,
      @Nullable String contentType,
      @Nullable String contentEncoding) {
    try {
      return read(array, start, length, contentType, contentEncoding);
    } catch (MalformedPayloadException malformed) {
      throw malformed;
    } catch (RuntimeException malformed) {
      throw new MalformedPayloadException(
          "not " + codec.contentType() + ": " + malformed.getMessage(), malformed);
    }
  }

  private T read(
      byte[] array,
      int start,
      int length,
      @Nullable String contentType,
      @Nullable String contentEncoding) {
    String type = contentType == null ? "" : MediaTypes.bare(contentType);
    List<String> applied = contentEncoding == null ? List.of() : split(contentEncoding);
    int from = start;
    boolean enveloped =
        type.equals(MediaTypes.ENVELOPE)
            || (type.isEmpty()
                && applied.isEmpty()
                && EnvelopeDescriptor.begins(array, start, length));
    if (enveloped) {
      Envelope envelope = Envelope.read(array, start, length);
      type = MediaTypes.bare(envelope.contentType());
      applied = envelope.codings();
      from = envelope.bodyStart();
    }
    Codec<T> reader = reader(type);
    checkRequired(applied);
    int rest = start + length - from;
    if (applied.isEmpty()) {
      return present(reader.decode(array, from, rest));
    }
    byte[] bytes = Arrays.copyOfRange(array, from, from + rest);
    for (String name : applied.reversed()) {
      bytes = coding(name).decode(bytes, maxDecodedBytes);
      if (bytes.length > maxDecodedBytes) {
        throw MalformedPayloadException.tooLarge(maxDecodedBytes);
      }
    }
    return present(reader.decode(bytes, 0, bytes.length));
  }

  private Codec<T> reader(String type) {
    if (type.isEmpty() || type.equals(codec.contentType())) {
      return codec;
    }
    return codec
        .forContentType(type)
        .or(() -> codec.forContentType(MediaTypes.known(type)))
        .orElseThrow(() ->
            new MalformedPayloadException(
                "the payload is " + type + ", this consumer reads " + codec.contentType()));
  }

  @SuppressWarnings("ConstantValue") // a third-party codec may return null
  private static <T> T present(@Nullable T value) {
    if (value == null) {
      throw new MalformedPayloadException("the payload is null");
    }
    return value;
  }

  private void checkRequired(List<String> applied) {
    for (ContentCoding coding : codings) {
      if (coding.required() && !applied.contains(coding.name())) {
        throw new MalformedPayloadException(
            "the payload is not coded with " + coding.name() + ", which this consumer requires");
      }
    }
  }

  private ContentCoding coding(String name) {
    for (ContentCoding coding : codings) {
      if (coding.name().equals(name)) {
        return coding;
      }
    }
    Optional<ContentCoding> known = Compression.reading(name);
    return known.orElseThrow(() ->
        new MalformedPayloadException(
            "the payload is coded with " + name + "; add that coding to the consumer's format"));
  }

  /** [RFC 9110, 8.4]: lists the codings in the order of application, without {@code identity}. */
  private List<String> split(String contentEncoding) {
    List<String> names = new ArrayList<>();
    for (String part : contentEncoding.split(",", EnvelopeDescriptor.MAX_CODINGS + 1)) {
      String name = part.strip();
      for (ContentCoding coding : codings) {
        name = name.equalsIgnoreCase(coding.name()) ? coding.name() : name;
      }
      name =
          Compression.reading(name.toLowerCase(Locale.ROOT)).map(ContentCoding::name).orElse(name);
      if (!name.isEmpty() && !name.equalsIgnoreCase("identity")) {
        names.add(name);
      }
    }
    if (names.size() > EnvelopeDescriptor.MAX_CODINGS) {
      throw new MalformedPayloadException(
          "more than " + EnvelopeDescriptor.MAX_CODINGS + " content codings");
    }
    return names;
  }

  private static void checkName(String what, String name, String punctuation) {
    boolean fine = !name.isEmpty() && name.length() <= EnvelopeDescriptor.MAX_NAME_LENGTH;
    for (int i = 0; fine && i < name.length(); i++) {
      char c = name.charAt(i);
      fine = c < 0x7F && (Character.isLetterOrDigit(c) || punctuation.indexOf(c) >= 0);
    }
    if (!fine) {
      throw new IllegalArgumentException(
          what + " \"" + name + "\"; use 1 to 255 letters, digits and " + punctuation);
    }
  }

  @Override
  public String toString() {
    return "Format[" + codec.contentType() + ", " + codings + ", " + description + "]";
  }
}
