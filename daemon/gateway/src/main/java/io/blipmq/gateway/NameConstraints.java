package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/**
 * Applies an authority's name constraints (RFC 5280, 4.2.1.10). The JDK ignores those of a trusted
 * certificate, and some names in a subject. Stateless.
 */
final class NameConstraints {
  private static final String EXTENSION = "2.5.29.30";
  private static final int EMAIL_ADDRESS = 1;
  private static final int DNS_NAME = 2;
  private static final byte IA5_STRING = 0x16;
  private static final int MAX_SHORT_LENGTH = 127;

  /** The common names that OpenSSL takes for host names. */
  private static final Pattern HOST = Pattern.compile("[\\w-]++(?:\\.[\\w-]++)++");

  private NameConstraints() {}

  /** Returns whether the authority may vouch for all names of a certificate below it. */
  static boolean permit(X509Certificate authority, X509Certificate certificate) {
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
