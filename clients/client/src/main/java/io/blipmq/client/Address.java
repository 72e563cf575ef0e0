package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.ConnectOptions;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The host and port of a broker. Immutable.
 *
 * @param host a name or a literal address, IPv6 without brackets
 * @param port 1 to 65535
 */
record Address(String host, int port) {
  private static final String SCHEME = "blip://";
  private static final String ENCRYPTED = "blips://";
  private static final List<String> LOCALHOST = List.of("127.0.0.1", "::1");

  /** Matches the texts that {@link InetAddress#getAllByName} parses without a DNS lookup. */
  private static final Pattern LITERAL =
      Pattern.compile("((25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)(\\.(?!$)|$)){4}|[0-9a-fA-F:].*:.*");

  /**
   * Parses a comma-separated list of {@code host}, {@code host:port}, {@code [ipv6]} or {@code
   * [ipv6]:port}. The list may start with {@code blip://} or {@code blips://}.
   *
   * @return at least one address, in the given order and without duplicates
   * @throws BlipException.InvalidRequest if an entry has none of these forms
   */
  static List<Address> parse(String text) {
    String rest = text.strip();
    String scheme = isEncrypted(text) ? ENCRYPTED : SCHEME;
    if (rest.regionMatches(true, 0, scheme, 0, scheme.length())) {
      rest = rest.substring(scheme.length());
      rest = rest.endsWith("/") ? rest.substring(0, rest.length() - 1) : rest;
    }
    return Arrays.stream(rest.split(",", -1))
        .map(each -> parse(text, each.strip()))
        .distinct()
        .toList();
  }

  private static Address parse(String text, String rest) {
    if (rest.startsWith("[")) {
      int end = rest.indexOf(']');
      String after = end < 0 ? "?" : rest.substring(end + 1);
      if (end < 2 || !(after.isEmpty() || after.startsWith(":"))) {
        throw bad(text, "put an IPv6 address in brackets, followed by the port");
      }
      return new Address(rest.substring(1, end), port(text, after));
    }
    int colon = rest.indexOf(':');
    boolean bareIpv6 = colon >= 0 && rest.indexOf(':', colon + 1) >= 0;
    String host = colon < 0 || bareIpv6 ? rest : rest.substring(0, colon);
    if (host.isEmpty() || host.chars().anyMatch(c -> c <= ' ' || c == '/' || c == '@')) {
      throw bad(text, "the host is missing or contains an invalid character");
    }
    return new Address(host, port(text, colon < 0 || bareIpv6 ? "" : rest.substring(colon)));
  }

  /** Returns whether the address starts with {@code blips://}. */
  static boolean isEncrypted(String text) {
    return text.strip().regionMatches(true, 0, ENCRYPTED, 0, ENCRYPTED.length());
  }

  private static int port(String text, String colonAndPort) {
    if (colonAndPort.isEmpty()) {
      return ConnectOptions.DEFAULT_PORT;
    }
    String digits = colonAndPort.substring(1);
    boolean number = !digits.isEmpty() && digits.length() <= 5;
    int port =
        number && digits.chars().allMatch(c -> c >= '0' && c <= '9') ? Integer.parseInt(digits) : 0;
    if (port < 1 || port > 65_535) {
      throw bad(text, "the port is \"" + digits + "\"; use 1 to 65535");
    }
    return port;
  }

  private static BlipException.InvalidRequest bad(String text, String why) {
    return new BlipException.InvalidRequest(
        "address \""
            + text
            + "\": "
            + why
            + "; write host:port, for example 127.0.0.1:7878, or several separated by commas");
  }

  /** Returns whether {@link #resolve} needs no DNS lookup. */
  boolean isLiteral() {
    return host.equalsIgnoreCase("localhost") || LITERAL.matcher(host).matches();
  }

  /** Returns the IP addresses to try, in order. May block on DNS unless {@link #isLiteral}. */
  List<InetAddress> resolve() throws UnknownHostException {
    List<InetAddress> all = new ArrayList<>();
    for (String each : host.equalsIgnoreCase("localhost") ? LOCALHOST : List.of(host)) {
      Collections.addAll(all, InetAddress.getAllByName(each));
    }
    return all;
  }

  @Override
  public String toString() {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
