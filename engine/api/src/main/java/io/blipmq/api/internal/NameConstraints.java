package io.blipmq.api.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * Applies an authority's name constraints (RFC 5280, 4.2.1.10). The JDK ignores those of a trusted
 * certificate, and some names in a subject. Stateless.
 */
public final class NameConstraints {
  private static final String EXTENSION = "2.5.29.30";
  private static final int EMAIL_ADDRESS = 1;
  private static final int DNS_NAME = 2;
  private static final byte IA5_STRING = 0x16;
  private static final int MAX_SHORT_LENGTH = 127;

  /** The common names that OpenSSL takes for host names. */
  private static final Pattern HOST = Pattern.compile("[\\w-]++(?:\\.[\\w-]++)++");

  private NameConstraints() {}

  /**
   * Throws unless every trusted authority above a peer's certificate may vouch for its names.
   *
   * @param sent the peer's certificates, its own first
   */
  public static void check(List<X509Certificate> sent, List<X509Certificate> authorities)
      throws CertificateException {
    if (authorities.stream().allMatch(one -> one.getExtensionValue(EXTENSION) == null)) {
      return;
    }
    X509Certificate own = sent.getFirst();
    List<X509Certificate> known = Stream.concat(sent.stream(), authorities.stream()).toList();
    List<X509Certificate> reached = new ArrayList<>(List.of(own));
    for (int i = 0; i < reached.size(); i++) {
      for (X509Certificate one : known) {
        if (!reached.contains(one) && hasIssued(one, reached.get(i))) {
          reached.add(one);
        }
      }
    }
    for (X509Certificate one : reached.subList(1, reached.size())) {
      if (authorities.contains(one) && !permit(one, own)) {
        throw new CertificateException(
            "the certificate of %s is outside the name constraints of %s; reissue it"
                .formatted(
                    own.getSubjectX500Principal().getName(),
                    one.getSubjectX500Principal().getName()));
      }
    }
  }

  private static boolean hasIssued(X509Certificate issuer, X509Certificate certificate) {
    if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
      return false;
    }
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException ofAnotherKey) {
      return false;
    }
  }

  /** Returns whether the authority may vouch for all names of a certificate below it. */
  public static boolean permit(X509Certificate authority, X509Certificate certificate) {
    byte[] constraints = authority.getExtensionValue(EXTENSION);
    if (constraints == null) {
      return true;
    }
    try {
      var names = new X509CertSelector();
      names.setNameConstraints(Der.of(constraints).bytes());
      var inSubject = new X509CertSelector();
      X500Principal subject = certificate.getSubjectX500Principal();
      for (String address : CertificateNames.values(subject, "emailAddress")) {
        inSubject.addPathToName(EMAIL_ADDRESS, address);
      }
      if (!CertificateNames.hasDnsName(certificate)) {
        for (String name : CertificateNames.commonNames(subject)) {
          if (HOST.matcher(name).matches()) {
            inSubject.addPathToName(DNS_NAME, encoded(name));
          }
        }
      }
      return names.match(certificate) && inSubject.match(authority);
    } catch (IOException
        | CertificateParsingException
        | IllegalArgumentException
        | UnsupportedOperationException cannotBeCompared) {
      return false;
    }
  }

  /** As text, the JDK would refuse a name with an underscore. */
  private static byte[] encoded(String host) throws IOException {
    if (host.length() > MAX_SHORT_LENGTH) {
      throw new IOException("a common name is too long");
    }
    return ByteBuffer.allocate(2 + host.length())
        .put(IA5_STRING)
        .put((byte) host.length())
        .put(host.getBytes(US_ASCII))
        .array();
  }
}
