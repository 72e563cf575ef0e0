package io.blipmq.api.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/** Reads the names in a certificate. Stateless. */
public final class CertificateNames {
  private static final Integer DNS_NAME = 2;
  private static final Integer IP_ADDRESS = 7;

  /** One attribute of a name in the form of RFC 2253, with the separator after it. */
  private static final Pattern ATTRIBUTE =
      Pattern.compile("([^=]+)=((?:[^\\\\,+]++|\\\\.)*+)([,+]?)", Pattern.DOTALL);

  private static final Pattern ESCAPE = Pattern.compile("\\\\(00|.)", Pattern.DOTALL);

  /** OpenSSL's keywords for the usual attributes that Java writes in another way. */
  private static final Map<String, String> KEYWORDS =
      Map.ofEntries(
          Map.entry("1.2.840.113549.1.9.1", "emailAddress"),
          Map.entry("1.2.840.113549.1.9.2", "unstructuredName"),
          Map.entry("2.5.4.4", "SN"),
          Map.entry("2.5.4.5", "serialNumber"),
          Map.entry("2.5.4.9", "street"),
          Map.entry("2.5.4.12", "title"),
          Map.entry("2.5.4.13", "description"),
          Map.entry("2.5.4.17", "postalCode"),
          Map.entry("2.5.4.42", "GN"),
          Map.entry("2.5.4.46", "dnQualifier"),
          Map.entry("2.5.4.65", "pseudonym"));

  /** An attribute's value is plain text, unless it is binary: then it is "#" and hex digits. */
  private record Attribute(String keyword, String value, boolean binary, String separator) {}

  private CertificateNames() {}

  /** Returns the alternative DNS names, or without any, the last common name of the subject. */
  public static List<String> hosts(X509Certificate certificate) throws CertificateParsingException {
    List<String> names = alternatives(certificate, DNS_NAME);
    return names.isEmpty()
        ? commonNames(certificate.getSubjectX500Principal()).stream().limit(1).toList()
        : names;
  }

  /** Returns the hosts and the IP addresses. A common name comes last: it may not resolve. */
  public static List<String> hostsAndAddresses(X509Certificate certificate)
      throws CertificateParsingException {
    return Stream.of(
            alternatives(certificate, DNS_NAME),
            alternatives(certificate, IP_ADDRESS),
            hosts(certificate))
        .flatMap(List::stream)
        .distinct()
        .toList();
  }

  static boolean hasDnsName(X509Certificate certificate) throws CertificateParsingException {
    return !alternatives(certificate, DNS_NAME).isEmpty();
  }

  private static List<String> alternatives(X509Certificate certificate, Integer type)
      throws CertificateParsingException {
    Collection<List<?>> all =
        Objects.requireNonNullElse(certificate.getSubjectAlternativeNames(), List.of());
    return all.stream()
        .filter(entry -> type.equals(entry.getFirst()))
        .map(entry -> entry.get(1).toString())
        .toList();
  }

  /** Returns the common names, the last one first. A value that is not text is an empty string. */
  public static List<String> commonNames(X500Principal subject) {
    return values(subject, "CN");
  }

  /** Like {@link #commonNames}, for any keyword. */
  static List<String> values(X500Principal subject, String keyword) {
    return attributes(subject).stream()
        .filter(one -> one.keyword().equals(keyword))
        .map(one -> one.binary() ? "" : one.value())
        .toList();
  }

  /** Returns the subject in the notation of RFC 2253. */
  public static String subject(X500Principal subject) {
    return attributes(subject).stream()
        .map(one ->
            one.keyword()
                + "="
                + (one.binary() ? one.value() : escaped(one.value()))
                + one.separator())
        .collect(Collectors.joining());
  }

  /** Returns whether the JDK has replaced bytes of the subject that it could not decode. */
  public static boolean isGarbled(X500Principal subject) {
    return subject.getName(X500Principal.RFC2253, KEYWORDS).indexOf('\uFFFD') >= 0;
  }

  private static List<Attribute> attributes(X500Principal name) {
    return ATTRIBUTE
        .matcher(name.getName(X500Principal.RFC2253, KEYWORDS))
        .results()
        .map(found ->
            new Attribute(
                found.group(1),
                ESCAPE
                    .matcher(found.group(2))
                    .replaceAll(escape ->
                        Matcher.quoteReplacement(
                            escape.group(1).equals("00") ? "\0" : escape.group(1))),
                found.group(2).startsWith("#"),
                found.group(3)))
        .toList();
  }

  public static String escaped(String value) {
    return escaped(value.getBytes(UTF_8));
  }

  /** Returns a value in UTF-8 as OpenSSL writes it in a subject. */
  public static String escaped(byte[] bytes) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < bytes.length; i++) {
      char next = (char) Byte.toUnsignedInt(bytes[i]);
      boolean atEdge =
          (i == 0 && next == '#') || (next == ' ' && (i == 0 || i == bytes.length - 1));
      if (next < ' ' || next > '~') {
        text.append("\\%02X".formatted((int) next));
      } else {
        text.append(atEdge || ",+\"\\<>;".indexOf(next) >= 0 ? "\\" : "").append(next);
      }
    }
    return text.toString();
  }
}
