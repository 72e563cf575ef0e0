package io.blipmq.codecs;

import io.blipmq.api.BlipException;
import io.blipmq.api.codec.Codec;
import io.blipmq.api.codec.MalformedPayloadException;
import java.lang.reflect.Type;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;

/** A codec that uses Jackson's data binding, for JSON, CBOR or MessagePack. */
final class MappedCodec<T> implements Codec<T> {
  private final Syntax syntax;
  private final Type type;
  private final boolean checks;
  private final ObjectReader reader;
  private final Siblings<T> siblings;

  /** Created at the first use, so that a class that is only read need not be writable. */
  private volatile @Nullable ObjectWriter writer;

  private MappedCodec(Syntax syntax, Type type, boolean checks) {
    this.syntax = syntax;
    this.type = type;
    this.checks = checks;
    reader = syntax.mapper().readerFor(syntax.mapper().constructType(type));
    siblings = new Siblings<>(type);
  }

  static <T> MappedCodec<T> of(Syntax syntax, Type type) {
    return new MappedCodec<>(syntax, type, false);
  }

  /** Returns a codec that also refuses {@link DroppedData}. */
  static <T> MappedCodec<T> standard(Syntax syntax, Type type) {
    return new MappedCodec<>(syntax, type, true);
  }

  @Override
  public String contentType() {
    return syntax.contentType();
  }

  @Override
  public byte[] encode(T value) {
    try {
      return write(value);
    } catch (JacksonException failure) {
      // Jackson wraps a refusal that comes from within a value.
      throw failure.getCause() instanceof BlipException.InvalidRequest refusal ? refusal : failure;
    } catch (LinkageError mismatch) {
      throw StandardCodecs.explained(mismatch);
    }
  }

  private byte[] write(T value) {
    ObjectWriter known = writer;
    if (known == null) {
      known = syntax.mapper().writerFor(reader.getValueType());
      writer = known;
    }
    byte[] payload = syntax.write(known, value);
    if (checks) {
      DroppedData.check(syntax.mapper(), reader.getValueType(), value);
    }
    return payload;
  }

  @Override
  public T decode(byte[] array, int start, int length) {
    try {
      return syntax.read(reader, array, start, length);
    } catch (JacksonException malformed) {
      throw new MalformedPayloadException(inOneLine(malformed), malformed);
    }
  }

  /** Formats Jackson's message, which has several lines and a note about the redacted source. */
  private static String inOneLine(JacksonException malformed) {
    TokenStreamLocation at = malformed.getLocation();
    String what = String.valueOf(malformed.getOriginalMessage());
    return at == null || at.getLineNr() < 1
        ? what
        : "%s (line %d, column %d)".formatted(what, at.getLineNr(), at.getColumnNr());
  }

  @Override
  public Optional<Codec<T>> forContentType(String contentType) {
    return contentType.equals(syntax.contentType()) ? Optional.of(this) : siblings.of(contentType);
  }

  @Override
  public String toString() {
    return "Codec[" + contentType() + " of " + type.getTypeName() + "]";
  }
}
