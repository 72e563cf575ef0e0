package io.blipmq.gateway;

import io.blipmq.core.explain.Amounts;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;

/**
 * When the contents of a TLS file that is in use expire.
 *
 * @param issued when they became valid
 */
public record CertificateExpiry(Kind kind, Path file, Instant issued, Instant expires) {
  private static final Duration MAX_NOTICE = Duration.ofDays(30);

  /** Tools renew a certificate when a third of its lifetime is left, or earlier. */
  private static final int NOTICES_PER_LIFETIME = 6;

  private static final Comparator<X509Certificate> BY_END =
      Comparator.comparing(X509Certificate::getNotAfter);

  /** What a file holds. */
  public enum Kind {
    CERTIFICATE("certificate", "certificate"),
    AUTHORITY("authority", "authority's certificate"),
    REVOCATION_LIST("revocation_list", "revocation list");

    private final String label;
    private final String text;

    Kind(String label, String text) {
      this.label = label;
      this.text = text;
    }

    /** Returns its name in metrics and in the log. */
    public String label() {
      return label;
    }
  }

  /** A chain is valid only until the first of its certificates expires. */
  static CertificateExpiry ofChain(Path file, List<X509Certificate> chain) {
    return of(Kind.CERTIFICATE, file, Collections.min(chain, BY_END));
  }

  /**
   * A file often keeps a replaced authority beside its successor, so only the last root and the
   * last intermediate count. Clients need both.
   */
  static CertificateExpiry ofAuthorities(Path file, List<X509Certificate> authorities) {
    Map<Boolean, X509Certificate> last = new HashMap<>();
    for (X509Certificate one : authorities) {
      last.merge(ClientTrust.isIntermediate(one, authorities), one, BinaryOperator.maxBy(BY_END));
    }
    return of(Kind.AUTHORITY, file, Collections.min(last.values(), BY_END));
  }

  private static CertificateExpiry of(Kind kind, Path file, X509Certificate one) {
    return new CertificateExpiry(
        kind, file, one.getNotBefore().toInstant(), one.getNotAfter().toInstant());
  }

  /** Returns how long before the expiry the warnings begin. A revocation list gets no notice. */
  public Duration notice() {
    Duration share = Duration.between(issued, expires).dividedBy(NOTICES_PER_LIFETIME);
    return kind == Kind.REVOCATION_LIST
        ? Duration.ZERO
        : Collections.min(List.of(share, MAX_NOTICE));
  }

  boolean isDue(Instant now) {
    return isOver(now) || now.isAfter(expires.minus(notice()));
  }

  boolean isOver(Instant now) {
    return now.isAfter(expires);
  }

  String describe(Instant now) {
    String span = Amounts.duration(Duration.between(now, expires).abs());
    return "The %s in %s %s, at %s."
        .formatted(
            kind.text,
            file,
            isOver(now) ? "expired " + span + " ago" : "expires in " + span,
            expires);
  }
}
