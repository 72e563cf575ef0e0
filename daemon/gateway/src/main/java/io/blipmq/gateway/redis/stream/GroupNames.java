package io.blipmq.gateway.redis.stream;

import io.blipmq.gateway.redis.command.Key;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Maps Redis group names to the engine's. Stateless.
 *
 * <p>A name that the engine would refuse, or that begins with {@code %}, is escaped: {@code %},
 * then its bytes, with each one that is not plain ASCII written as {@code %} and two hexadecimal
 * digits.
 */
final class GroupNames {

  private static final char ESCAPE = '%';
  private static final Pattern PLAIN = Pattern.compile("(?!%)[^/\\p{Cc}\\p{Cs}]+");
  private static final Pattern ESCAPED = Pattern.compile("%[ -~]*");

  private GroupNames() {}

  static String name(byte[] bytes) {
    String text = Key.text(bytes);
    if (PLAIN.matcher(text).matches()) {
      return text;
    }
    StringBuilder escaped = new StringBuilder().append(ESCAPE);
    for (byte b : bytes) {
      if (b >= ' ' && b <= '~' && b != '/' && b != ESCAPE) {
        escaped.append((char) b);
      } else {
        HexFormat.of().withUpperCase().toHexDigits(escaped.append(ESCAPE), b);
      }
    }
    return escaped.toString();
  }

  /** The reverse of {@link #name}. */
  static byte[] bytes(String name) {
    if (!ESCAPED.matcher(name).matches()) {
      return name.getBytes(StandardCharsets.UTF_8);
    }
    var bytes = new ByteArrayOutputStream();
    for (int i = 1; i < name.length(); ) {
      boolean escaped =
          name.charAt(i) == ESCAPE
              && i + 2 < name.length()
              && HexFormat.isHexDigit(name.charAt(i + 1))
              && HexFormat.isHexDigit(name.charAt(i + 2));
      bytes.write(escaped ? HexFormat.fromHexDigits(name, i + 1, i + 3) : name.charAt(i));
      i += escaped ? 3 : 1;
    }
    return bytes.toByteArray();
  }
}
