package io.blipmq.server.config;

import io.blipmq.gateway.connection.auth.Principal;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The rules of the clients that log in with a certificate. Immutable.
 *
 * @param named the rules of the names that the ACL file lists
 * @param others the rules of every other name
 */
public record CertificateUsers(Map<String, User.Rules> named, User.Rules others) {
  /** Returns the principal for the name in a certificate, on a connection with this client ID. */
  public Principal principal(String name, String clientId) {
    return new Principal(Principal.CERTIFICATE_PREFIX + name, rules(name).resolve(name, clientId));
  }

  private User.Rules rules(String name) {
    return named.getOrDefault(name, others);
  }

  /** Returns the names of the principals whose rules differ; the prefix alone stands for all. */
  public Set<String> changedIn(CertificateUsers after) {
    if (!others.equals(after.others)) {
      return Set.of(Principal.CERTIFICATE_PREFIX);
    }
    Set<String> changed = new HashSet<>();
    for (Map<String, User.Rules> listed : List.of(named, after.named)) {
      listed.keySet().stream()
          .filter(name -> !rules(name).equals(after.rules(name)))
          .forEach(name -> changed.add(Principal.CERTIFICATE_PREFIX + name));
    }
    return changed;
  }
}
