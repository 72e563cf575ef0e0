package io.blipmq.gateway.connection.auth;

import java.util.Optional;

/**
 * What a login rested on, for work that is done in its name after its connection has ended; see
 * {@link Credentials}. Immutable.
 *
 * <p>Its text is stored: the version 1 and the components in their order, separated by single
 * spaces. An absent component is empty, and the flag is 0 or 1.
 *
 * @param expiresMillis when the login's token expires, since 1970; 0 without a token
 * @param fingerprint of the key; empty without one, and ignored for a user
 * @param rootKnown whether the node that recorded this trusted the certificate's root. If not, only
 *     the node that relayed the client did.
 * @param name the principal's name
 */
public record Credential(
    long expiresMillis,
    String fingerprint,
    Optional<CertificatePath> certificate,
    boolean rootKnown,
    String name) {
  private static final String VERSION = "1";
  private static final int FIELDS = 6;

  /** Reads the result of {@link #text}; empty if the text has another form or version. */
  public static Optional<Credential> parse(String text) {
    String[] fields = text.split(" ", FIELDS);
    if (fields.length < FIELDS || !fields[0].equals(VERSION)) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          new Credential(
              Long.parseLong(fields[1]),
              fields[2],
              Optional.of(fields[3]).filter(one -> !one.isEmpty()).map(CertificatePath::parse),
              fields[4].equals("1"),
              fields[5]));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Returns whether the login had a password. */
  public boolean isUser() {
    return name.startsWith(Principal.USER_PREFIX);
  }

  /** Returns whether the login rested on a token, a key, a password or a certificate. */
  public boolean canEnd() {
    return isUser() || expiresMillis != 0 || !fingerprint.isEmpty() || certificate.isPresent();
  }

  public String text() {
    return String.join(
        " ",
        VERSION,
        Long.toString(expiresMillis),
        fingerprint,
        certificate.map(CertificatePath::text).orElse(""),
        rootKnown ? "1" : "0",
        name);
  }
}
