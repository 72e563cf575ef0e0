package io.blipmq.server.config;

import io.blipmq.api.internal.HostPort;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.connection.Protocol;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An additional listener as configured, either as a table or as a string.
 *
 * @param bind the address, including a port
 * @param protocol the only protocol that it serves, or {@code auto} for all
 * @param tls whether connections are encrypted
 * @param anonymous whether clients may connect without an API key
 * @param ignoresUnknownLogins whether an unknown login is treated as anonymous; needs {@code
 *     anonymous}
 * @param proxyProtocol whether connections begin with a PROXY header
 * @param certificates what it demands of its clients' certificates
 */
record ListenerText(
    HostPort bind,
    String protocol,
    boolean tls,
    boolean anonymous,
    boolean ignoresUnknownLogins,
    boolean proxyProtocol,
    CertificateFields certificates) {
  private static final String ALL = "auto";
  private static final List<Protocol> PROTOCOLS = Gateway.protocols();
  private static final String TLS = "+tls";
  private static final String ANONYMOUS = "anonymous";
  private static final String PROXY = "proxy_protocol";
  private static final String IGNORE = "ignore_unknown_logins";
  private static final List<String> FLAGS = List.of(ANONYMOUS, IGNORE, PROXY);

  /** Returns the valid values of {@code protocol}. */
  static List<String> protocols() {
    return Stream.concat(Stream.of(ALL), PROTOCOLS.stream().map(Protocol::name)).toList();
  }

  /** Returns the only protocol that the listener serves, or empty if it serves all. */
  Optional<Protocol> only() {
    return PROTOCOLS.stream().filter(each -> each.name().equals(protocol)).findFirst();
  }

  /**
   * Reads {@code mqtt+tls://0.0.0.0:8883}, {@code jsonlines://127.0.0.1:7000?anonymous}, {@code
   * mqtt+tls://0.0.0.0:8883?client_ca=ca.pem}.
   */
  static Optional<ListenerText> parse(String text) {
    int slashes = text.indexOf("://");
    if (slashes < 0) {
      return Optional.empty();
    }
    String scheme = text.substring(0, slashes);
    String[] rest = text.substring(slashes + "://".length()).split("\\?", 2);
    List<String> flags = new ArrayList<>();
    Map<String, String> values = new HashMap<>();
    for (String part : rest.length == 1 ? List.<String>of() : List.of(rest[1].split("&", -1))) {
      String[] field = part.split("=", 2);
      if (field.length == 1 || !CertificateFields.NAMES.contains(field[0])) {
        flags.add(part);
      } else if (values.put(field[0], field[1]) != null) {
        return Optional.empty();
      }
    }
    boolean tls = scheme.endsWith(TLS);
    return FLAGS.containsAll(flags)
        ? of(
            rest[0],
            tls ? scheme.substring(0, scheme.length() - TLS.length()) : scheme,
            tls,
            flags,
            values)
        : Optional.empty();
  }

  /** Reads a table. */
  static Optional<ListenerText> of(Map<String, RawValue> table) {
    List<String> flags = new ArrayList<>();
    Map<String, String> values = new HashMap<>();
    for (var member : table.entrySet()) {
      String name = member.getKey();
      Optional<Boolean> set = member.getValue().truth();
      if (name.equals("bind_addr") || name.equals("protocol")) {
        continue;
      }
      if (CertificateFields.NAMES.contains(name)) {
        values.put(name, member.getValue() instanceof RawValue.Text(var text) ? text : "");
        continue;
      }
      if (set.isEmpty() || !(name.equals("tls") || FLAGS.contains(name))) {
        return Optional.empty();
      }
      if (set.get()) {
        flags.add(name);
      }
    }
    return table.get("bind_addr") instanceof RawValue.Text(var address)
            && table.getOrDefault("protocol", new RawValue.Text(ALL))
                instanceof RawValue.Text(var name)
        ? of(address, name, flags.contains("tls"), flags, values)
        : Optional.empty();
  }

  private static Optional<ListenerText> of(
      String address, String name, boolean tls, List<String> flags, Map<String, String> values) {
    String protocol = name.toLowerCase(Locale.ROOT);
    return HostPort.parse(address)
        .filter(bind -> bind.port().isPresent() && protocols().contains(protocol))
        .map(bind ->
            new ListenerText(
                bind,
                protocol,
                tls,
                flags.contains(ANONYMOUS),
                flags.contains(IGNORE),
                flags.contains(PROXY),
                new CertificateFields(Map.copyOf(values))));
  }

  @Override
  public String toString() {
    String flags =
        (anonymous ? "&" + ANONYMOUS : "")
            + (ignoresUnknownLogins ? "&" + IGNORE : "")
            + (proxyProtocol ? "&" + PROXY : "")
            + certificates;
    return protocol + (tls ? TLS : "") + "://" + bind + flags.replaceFirst("&", "?");
  }
}
