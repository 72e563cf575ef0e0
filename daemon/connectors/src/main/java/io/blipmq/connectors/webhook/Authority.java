package io.blipmq.connectors.webhook;

import io.blipmq.api.BlipException;
import java.net.IDN;
import java.net.URI;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host and port of a URL, in ASCII. {@link URI} cannot parse a host name that contains an
 * underscore, as in Docker Compose, or non-ASCII letters.
 */
record Authority(String host, Optional<Integer> port) {
  private static final Pattern FORM =
      Pattern.compile("(\\[[^\\]]+\\]|[\\p{L}\\p{M}\\p{N}._-]+)(?::(\\d{1,5})?)?");

  static Authority of(URI url) {
    Matcher parts = FORM.matcher(url.getRawAuthority());
    try {
      if (parts.matches()) {
        Optional<Integer> port = Optional.ofNullable(parts.group(2)).map(Integer::valueOf);
        if (port.orElse(1) <= 0xFFFF) {
          String host = parts.group(1);
          return new Authority(host.startsWith("[") ? host : IDN.toASCII(host), port);
        }
      }
    } catch (IllegalArgumentException e) {
      // A label of the name is empty or too long.
    }
    throw new BlipException.InvalidRequest(
        "a webhook's URL must have a host name or an address, and optionally a port up to 65535");
  }

  @Override
  public String toString() {
    return host + port.map(number -> ":" + number).orElse("");
  }
}
