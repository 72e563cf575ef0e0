package io.blipmq.server.config;

import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.connection.Protocol;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A further listener as it is configured: a table of a file, or one text.
 *
 * @param bind with a port
 * @param protocol the one that is spoken there, or {@code auto} for all
 * @param tls whether connections are encrypted
 * @param anonymous whether nobody needs an API key there
 * @param ignoresUnknownLogins whether an unknown login counts as none there; needs {@code
 *     anonymous}
 */
record ListenerText(
    HostPort bind, String protocol, boolean tls, boolean anonymous, boolean ignoresUnknownLogins) {
  private static final String ALL = "auto";
  private static final List<Protocol> PROTOCOLS = Gateway.protocols();
  private static final String TLS = "+tls";
  private static final String ANONYMOUS = "?anonymous";
  private static final String IGNORE = "ignore_unknown_logins";
  private static final Set<String> MEMBERS =
      Set.of("bind_addr", "protocol", "tls", "anonymous", IGNORE);

  /** What can stand for a protocol. */
  static List<String> protocols() {
    return Stream.concat(Stream.of(ALL), PROTOCOLS.stream().map(Protocol::name)).toList();
  }

  /** The one protocol that is spoken there; empty for all. */
  Optional<Protocol> only() {
    return PROTOCOLS.stream().filter(each -> each.name().equals(protocol)).findFirst();
  }

  /** Reads {@code mqtt+tls://0.0.0.0:8883}, {@code jsonlines://127.0.0.1:7000?anonymous}. */
  static Optional<ListenerText> parse(String text) {
    int slashes = text.indexOf("://");
    if (slashes < 0) {
      return Optional.empty();
    }
    String scheme = text.substring(0, slashes);
    String rest = text.substring(slashes + "://".length());
    boolean tls = scheme.endsWith(TLS);
    boolean ignores = rest.endsWith("&" + IGNORE);
    rest = ignores ? rest.substring(0, rest.length() - IGNORE.length() - 1) : rest;
    boolean anonymous = rest.endsWith(ANONYMOUS);
    return of(
        anonymous ? rest.substring(0, rest.length() - ANONYMOUS.length()) : rest,
        tls ? scheme.substring(0, scheme.length() - TLS.length()) : scheme,
        tls,
        anonymous,
        ignores);
  }

  /** Reads a table. */
  static Optional<ListenerText> of(Map<String, RawValue> table) {
    RawValue no = new RawValue.Truth(false);
    RawValue bind = table.getOrDefault("bind_addr", no);
    RawValue protocol = table.getOrDefault("protocol", new RawValue.Text(ALL));
    Optional<Boolean> tls = table.getOrDefault("tls", no).truth();
    Optional<Boolean> anonymous = table.getOrDefault("anonymous", no).truth();
    Optional<Boolean> ignores = table.getOrDefault(IGNORE, no).truth();
    return MEMBERS.containsAll(table.keySet())
            && bind instanceof RawValue.Text(var address)
            && protocol instanceof RawValue.Text(var name)
            && tls.isPresent()
            && anonymous.isPresent()
            && ignores.isPresent()
        ? of(address, name, tls.get(), anonymous.get(), ignores.get())
        : Optional.empty();
  }

  private static Optional<ListenerText> of(
      String address, String name, boolean tls, boolean anonymous, boolean ignores) {
    String protocol = name.toLowerCase(Locale.ROOT);
    return HostPort.parse(address)
        .filter(bind -> bind.port().isPresent() && protocols().contains(protocol))
        .map(bind -> new ListenerText(bind, protocol, tls, anonymous, ignores));
  }

  @Override
  public String toString() {
    return protocol
        + (tls ? TLS : "")
        + "://"
        + bind
        + (anonymous ? ANONYMOUS : "")
        + (ignoresUnknownLogins ? "&" + IGNORE : "");
  }
}
