package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.internal.CertificateNames;
import io.blipmq.api.internal.Der;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares subjects in the notation of RFC 2253, whichever tool has written them. Unlike LDAP's
 * comparison, it keeps the case of values, because names that differ are different logins.
 * Stateless.
 */
public final class SubjectNames {
  private static final Pattern ATTRIBUTE =
      Pattern.compile(
          " *+([\\w.-]++) *+= *+((?: *+(?:[^\\\\,+ ]|\\\\.))*+) *+([,+]|\\z)", Pattern.DOTALL);
  private static final Pattern ESCAPE = Pattern.compile("\\\\(\\p{XDigit}{2}|.)", Pattern.DOTALL);
  private static final Pattern ENCODED = Pattern.compile("#(?:\\p{XDigit}{2})++");

  /** Each attribute's identifier, and the keywords of OpenSSL and Java for it. */
  private static final Map<String, String> IDENTIFIERS =
      identifiers(
          """
          2.5.4.3 CN commonName
          2.5.4.4 SN surname
          2.5.4.5 serialNumber
          2.5.4.6 C countryName
          2.5.4.7 L localityName
          2.5.4.8 ST stateOrProvinceName
          2.5.4.9 street streetAddress
          2.5.4.10 O organizationName
          2.5.4.11 OU organizationalUnitName
          2.5.4.12 title
          2.5.4.13 description
          2.5.4.15 businessCategory
          2.5.4.16 postalAddress
          2.5.4.17 postalCode
          2.5.4.18 postOfficeBox
          2.5.4.19 physicalDeliveryOfficeName
          2.5.4.20 telephoneNumber
          2.5.4.41 name
          2.5.4.42 GN givenName
          2.5.4.43 initials
          2.5.4.44 generationQualifier
          2.5.4.45 x500UniqueIdentifier
          2.5.4.46 dnQualifier
          2.5.4.51 houseIdentifier
          2.5.4.54 dmdName
          2.5.4.65 pseudonym
          2.5.4.72 role
          2.5.4.97 organizationIdentifier
          2.5.4.98 c3
          2.5.4.99 n3
          2.5.4.100 dnsName
          0.9.2342.19200300.100.1.1 UID userId
          0.9.2342.19200300.100.1.3 mail
          0.9.2342.19200300.100.1.9 host
          0.9.2342.19200300.100.1.25 DC domainComponent
          1.2.840.113549.1.9.1 emailAddress
          1.2.840.113549.1.9.2 unstructuredName
          1.2.840.113549.1.9.8 unstructuredAddress
          1.3.6.1.4.1.311.60.2.1.1 jurisdictionL
          1.3.6.1.4.1.311.60.2.1.2 jurisdictionST
          1.3.6.1.4.1.311.60.2.1.3 jurisdictionC
          """);

  private SubjectNames() {}

  private static Map<String, String> identifiers(String table) {
    Map<String, String> byKeyword = new HashMap<>();
    for (String line : table.toLowerCase(Locale.ROOT).lines().toList()) {
      List<String> words = List.of(line.split(" ", -1));
      words.forEach(word -> byKeyword.put(word, words.getFirst()));
    }
    return Map.copyOf(byKeyword);
  }

  /**
   * Returns a text that is equal for all spellings of one subject. A name that is not a subject is
   * returned as it is.
   */
  public static String comparable(String name) {
    List<String> parts = new ArrayList<>();
    List<String> part = new ArrayList<>();
    Matcher next = ATTRIBUTE.matcher(name);
    while (next.lookingAt()) {
      String keyword = next.group(1).toLowerCase(Locale.ROOT);
      part.add(IDENTIFIERS.getOrDefault(keyword, keyword) + "=" + value(next.group(2)));
      if (!next.group(3).equals("+")) {
        // The attributes of one part have no order.
        parts.add(String.join("+", part.stream().sorted().toList()));
        part.clear();
      }
      if (next.group(3).isEmpty()) {
        return String.join(",", parts);
      }
      next.region(next.end(), name.length());
    }
    return name;
  }

  private static String value(String written) {
    if (ENCODED.matcher(written).matches()) {
      return decoded(written);
    }
    // An escape stands for one byte, so this text has a character for each byte.
    String bytes =
        ESCAPE
            .matcher(new String(written.getBytes(UTF_8), ISO_8859_1))
            .replaceAll(escape ->
                Matcher.quoteReplacement(
                    escape.group(1).length() == 2
                        ? Character.toString(HexFormat.fromHexDigits(escape.group(1)))
                        : escape.group(1)));
    return CertificateNames.escaped(bytes.getBytes(ISO_8859_1));
  }

  /** Returns the text of a value that is written as its encoding, if it is a string. */
  private static String decoded(String written) {
    String binary = written.toLowerCase(Locale.ROOT);
    try {
      Der value = Der.of(HexFormat.of().parseHex(written.substring(1)));
      return switch (value.tag()) {
        // UTF8String, NumericString, PrintableString and IA5String; T61String; BMPString
        case 0x0C, 0x12, 0x13, 0x16 -> CertificateNames.escaped(value.bytes());
        case 0x14 -> CertificateNames.escaped(new String(value.bytes(), ISO_8859_1));
        case 0x1E -> CertificateNames.escaped(new String(value.bytes(), UTF_16BE));
        default -> binary;
      };
    } catch (IllegalArgumentException notDer) {
      return binary;
    }
  }
}
