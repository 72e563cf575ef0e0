package io.blipmq.connectors.webhook;

import java.util.regex.Pattern;

/** Validates the names and values of HTTP headers (RFC 9110, 5.5 and 5.6.2). Stateless. */
final class HttpText {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9!#$%&'*+.^_`|~-]+");
  private static final Pattern VALUE = Pattern.compile("[\\t -~]*");

  private HttpText() {}

  static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }

  static boolean isValue(String text) {
    return VALUE.matcher(text).matches();
  }
}
