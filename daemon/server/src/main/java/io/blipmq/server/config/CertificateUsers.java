package io.blipmq.server.config;

import io.blipmq.gateway.SubjectNames;
import io.blipmq.gateway.connection.auth.LoginPolicy;
import io.blipmq.gateway.connection.auth.Principal;
import java.util.HashMap;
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

  /** Returns a copy in which every name has these limits. */
  CertificateUsers withPolicy(LoginPolicy policy) {
    Map<String, User.Rules> limited = new HashMap<>(named);
    limited.replaceAll((name, rules) -> rules.withPolicy(policy));
    return new CertificateUsers(Map.copyOf(limited), others.withPolicy(policy));
  }

  private User.Rules rules(String name) {
    return named.getOrDefault(SubjectNames.comparable(name), others);
  }
}
