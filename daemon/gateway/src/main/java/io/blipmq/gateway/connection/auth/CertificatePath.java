package io.blipmq.gateway.connection.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigInteger;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PublicKey;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * The parts of a client's verified certificates that show later whether they are still valid.
 * Immutable. Its text is stored and relayed: {@code EXPIRES/ISSUER:SERIAL/ISSUER:SERIAL}.
 *
 * @param expiresMillis when a certificate expires that the broker's files cannot renew
 * @param links from the client's certificate to the one that a root has issued
 */
public record CertificatePath(long expiresMillis, List<Link> links) {
  private static final int ID_BYTES = 16;
  private static final int HEX = 16;

  /**
   * One certificate.
   *
   * @param issuer the {@link #authorityId} of its issuer
   */
  public record Link(String issuer, BigInteger serial) {}

  /** The authorities and revocation lists that are in force. Never blocks. */
  public interface Trust {
    /** Knows no authority. */
    Trust NONE =
        new Trust() {
          @Override
          public boolean hasRoot(CertificatePath path) {
            return false;
          }

          @Override
          public boolean revokes(CertificatePath path) {
            return false;
          }
        };

    /** Returns whether a root that has not expired is among the issuers. */
    boolean hasRoot(CertificatePath path);

    /** Returns whether a list names one of the certificates. */
    boolean revokes(CertificatePath path);
  }

  /** Identifies an authority, also after its certificate is renewed. */
  public static String authorityId(X500Principal name, PublicKey key) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(key.getEncoded());
      String text = name.getName(X500Principal.CANONICAL);
      return HexFormat.of().formatHex(digest.digest(text.getBytes(UTF_8)), 0, ID_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  /**
   * Reads the result of {@link #text}.
   *
   * @throws IllegalArgumentException if the text has another form
   */
  public static CertificatePath parse(String text) {
    String[] parts = text.split("/", -1);
    return new CertificatePath(
        Long.parseLong(parts[0]), Stream.of(parts).skip(1).map(CertificatePath::link).toList());
  }

  private static Link link(String text) {
    int colon = text.indexOf(':');
    if (colon < 0) {
      throw new IllegalArgumentException("a certificate has no serial number");
    }
    return new Link(text.substring(0, colon), new BigInteger(text.substring(colon + 1), HEX));
  }

  public String text() {
    return expiresMillis
        + links.stream()
            .map(one -> "/" + one.issuer() + ":" + one.serial().toString(HEX))
            .collect(Collectors.joining());
  }
}
