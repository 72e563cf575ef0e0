package io.blipmq.server.config;

import io.blipmq.api.internal.HostPort;
import io.blipmq.cluster.Member;
import java.util.Optional;

/**
 * A node of the cluster as it is configured: {@code n1=10.0.0.1:7900}.
 *
 * @param address the node's address, including its port
 */
record NodeText(String name, HostPort address) {
  private static final String NAME = "[A-Za-z0-9._-]{1,64}";

  static Optional<String> name(String text) {
    return Optional.of(text).filter(each -> each.matches(NAME));
  }

  static Optional<NodeText> parse(String text) {
    String[] parts = text.split("=", 2);
    if (parts.length < 2) {
      return Optional.empty();
    }
    Optional<HostPort> address =
        HostPort.parse(parts[1]).filter(each -> each.port().orElse(0) != 0);
    return name(parts[0]).flatMap(name -> address.map(each -> new NodeText(name, each)));
  }

  Member member() {
    return new Member(name, address.toString());
  }

  @Override
  public String toString() {
    return name + "=" + address;
  }
}
