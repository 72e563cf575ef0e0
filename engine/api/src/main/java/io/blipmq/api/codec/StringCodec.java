package io.blipmq.api.codec;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Encodes and decodes strings as strict UTF-8. */
final class StringCodec implements Codec<String> {
  static final StringCodec STRING = new StringCodec();

  @Override
  public String contentType() {
    return MediaTypes.TEXT;
  }

  @Override
  public byte[] encode(String value) {
    byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (Character.isSurrogate(c)) {
        checkPairs(value);
        break;
      }
    }
    return bytes;
  }

  /** Refuses an unpaired surrogate, which would silently become a question mark. */
  private static void checkPairs(String value) {
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (Character.isHighSurrogate(c)
          && i + 1 < value.length()
          && Character.isLowSurrogate(value.charAt(i + 1))) {
        i++;
      } else if (Character.isSurrogate(c)) {
        throw new IllegalArgumentException(
            "character " + i + " of the text is an unpaired surrogate, which UTF-8 cannot encode");
      }
    }
  }

  @Override
  public String decode(byte[] array, int start, int length) {
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .onMalformedInput(CodingErrorAction.REPORT)
          .onUnmappableCharacter(CodingErrorAction.REPORT)
          .decode(ByteBuffer.wrap(array, start, length))
          .toString();
    } catch (CharacterCodingException malformed) {
      throw new MalformedPayloadException("not UTF-8", malformed);
    }
  }

  @Override
  public Optional<Codec<String>> forContentType(String contentType) {
    return Optional.of(this);
  }

  @Override
  public String toString() {
    return "Codec.string()";
  }
}
