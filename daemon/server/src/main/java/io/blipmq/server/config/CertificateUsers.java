package io.blipmq.server.config;

import io.blipmq.gateway.SubjectNames;
import io.blipmq.gateway.connection.auth.Principal;
import java.util.Map;

/**
 * The rules of the clients that log in with a certificate. Immutable.
 *
 * @param named the rules of the names that the ACL file lists, by {@link SubjectNames#comparable}
 * @param others the rules of every other name
 */
public record CertificateUsers(Map<String, User.Rules> named, User.Rules others) {
  /** Returns the principal for the name in a certificate, on a connection with this client ID. */
  public Principal principal(String name, String clientId) {
    return new Principal(Principal.CERTIFICATE_PREFIX + name, rules(name).resolve(name, clientId));
  }

  private User.Rules rules(String name) {
    return named.getOrDefault(SubjectNames.comparable(name), others);
  }
}
