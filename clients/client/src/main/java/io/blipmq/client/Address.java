package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.internal.HostPort;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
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

  private static Address parse(String text, String entry) {
    return HostPort.parse(entry)
        .map(read -> new Address(read.host(), read.port().orElse(ConnectOptions.DEFAULT_PORT)))
        .filter(address -> address.port > 0)
        .orElseThrow(() ->
            new BlipException.InvalidRequest(
                "address \""
                    + text
                    + "\": write host:port with a port from 1 to 65535, for example 127.0.0.1:7878"
                    + " or [::1]:7878, or several separated by commas"));
  }

  /** Returns whether the address starts with {@code blips://}. */
  static boolean isEncrypted(String text) {
    return text.strip().regionMatches(true, 0, ENCRYPTED, 0, ENCRYPTED.length());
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
    return new HostPort(host, OptionalInt.of(port)).toString();
  }
}
