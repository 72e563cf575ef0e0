package io.blipmq.gateway;

import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** The cipher suites of TLS, by their names in Java and in OpenSSL. Any thread. */
public final class CipherSuites {
  private CipherSuites() {}

  /**
   * Returns Java's names for suites in either spelling. An item may hold several names between
   * colons, as OpenSSL writes them.
   *
   * @throws IllegalArgumentException if the JDK does not know a suite, or bans it
   */
  public static List<String> resolve(List<String> names) {
    if (names.isEmpty()) {
      return List.of();
    }
    List<String> available = available();
    return names.stream()
        .flatMap(item -> Stream.of(item.split(":", -1)))
        .map(name -> resolve(name.strip(), available))
        .distinct()
        .toList();
  }

  private static String resolve(String name, List<String> available) {
    String wanted = name.toUpperCase(Locale.ROOT);
    for (String suite : available) {
      if (suite.equals(wanted) || openSslName(suite).equals(wanted)) {
        return suite;
      }
    }
    throw new IllegalArgumentException(
        "\"%s\" is not a cipher suite that Java knows and permits; choose from %s"
            .formatted(
                name,
                String.join(", ", available.stream().map(CipherSuites::openSslName).toList())));
  }

  /** Returns the suites that remain after the bans in {@code jdk.tls.disabledAlgorithms}. */
  private static List<String> available() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[0], new TrustManager[0], null);
      return Stream.of(context.getSupportedSSLParameters().getCipherSuites())
          .filter(suite -> !suite.endsWith("_SCSV") && !suite.contains("_DSS_"))
          .toList();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK has no TLS", e);
    }
  }

  private static String openSslName(String suite) {
    return isOfVersion13(suite)
        ? suite
        : suite
            .replaceFirst("^TLS_(RSA_WITH_)?", "")
            .replaceAll("_WITH|_CBC|(?<=AES)_|(?<=POLY1305)_SHA256", "")
            .replace('_', '-');
  }

  /**
   * Returns the suites to enable: the chosen ones, and the defaults of each TLS version for which
   * none is chosen. The defaults are Netty's, without the CBC suites.
   */
  static String[] enabled(List<String> chosen, List<String> defaults) {
    List<String> enabled = new ArrayList<>(chosen);
    for (String suite : defaults) {
      if (!suite.contains("_CBC_")
          && chosen.stream().noneMatch(one -> isOfVersion13(one) == isOfVersion13(suite))) {
        enabled.add(suite);
      }
    }
    return enabled.toArray(String[]::new);
  }

  static boolean isOfVersion13(String suite) {
    return !suite.contains("_WITH_");
  }

  /** Returns whether a suite of TLS 1.2 works with a key of this algorithm. */
  static boolean fits(String suite, String keyAlgorithm) {
    return suite.contains(keyAlgorithm.startsWith("RSA") ? "_RSA_WITH_" : "_ECDSA_WITH_");
  }
}
