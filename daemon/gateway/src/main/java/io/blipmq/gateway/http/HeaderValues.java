package io.blipmq.gateway.http;

import io.netty.handler.codec.DefaultHeaders.ValueValidator;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpHeadersFactory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Validates the values of a request's headers as Netty does. Netty takes one character at a time,
 * which is slow for a JWT, so a long value of printable ASCII passes eight at a time. Stateless.
 */
final class HeaderValues {
  static final HttpHeadersFactory FACTORY =
      DefaultHttpHeadersFactory.headersFactory().withValueValidator(HeaderValues::validate);

  private static final ValueValidator<CharSequence> NETTY =
      DefaultHttpHeadersFactory.headersFactory().getValueValidator();
  private static final int LONG_CHARS = 64;
  private static final long EACH_BYTE = 0x0101_0101_0101_0101L;

  private HeaderValues() {}

  private static void validate(CharSequence value) {
    if (value.length() < LONG_CHARS || value.charAt(0) == ' ' || !isPrintable(value.toString())) {
      NETTY.validate(value);
    }
  }

  private static boolean isPrintable(String value) {
    var bytes = ByteBuffer.wrap(value.getBytes(StandardCharsets.ISO_8859_1));
    int last = bytes.limit() - Long.BYTES;
    long marks = marks(bytes.getLong(last));
    for (int at = 0; at < last; at += Long.BYTES) {
      marks |= marks(bytes.getLong(at));
    }
    return (marks & (EACH_BYTE << 7)) == 0;
  }

  /** Sets the top bit of the lowest byte outside 0x20 to 0x7E, and of none if there is none. */
  private static long marks(long word) {
    return word | (word + EACH_BYTE) | (word - 0x20 * EACH_BYTE);
  }
}
