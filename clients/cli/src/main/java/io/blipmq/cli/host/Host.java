package io.blipmq.cli.host;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.List;
import java.util.Optional;

/** Sets the JVM's trust store, time-zone rules and DNS cache, unless the user has chosen them. */
public final class Host {
  private static final String TRUST_STORE = "javax.net.ssl.trustStore";
  private static final String ZONE_PROVIDER = "java.time.zone.DefaultZoneRulesProvider";
  private static final String NEGATIVE_TTL = "networkaddress.cache.negative.ttl";
  private static final String JAVA_NEGATIVE_TTL = "10";

  /** Where Debian and Alpine, Red Hat, and SUSE keep their certificate authorities. */
  private static final List<String> BUNDLES =
      List.of(
          "etc/ssl/certs/ca-certificates.crt",
          "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
          "etc/ssl/ca-bundle.pem");

  private Host() {}

  /** Applies the settings to this JVM. */
  public static void configure() {
    Path java = Path.of(System.getProperty("java.home"));
    if (System.getProperty(TRUST_STORE) == null) {
      trustStore(Path.of("/"), java).ifPresent(Host::trust);
    }
    if (System.getProperty(ZONE_PROVIDER) == null && ZoneFolder.ofSystem().isNewerThan(java)) {
      System.setProperty(ZONE_PROVIDER, SystemZoneRules.class.getName());
    }
    // Java ignores this system property as long as its own java.security file has a value.
    String seconds = System.getProperty("sun.net.inetaddr.negative.ttl");
    if (seconds != null && JAVA_NEGATIVE_TTL.equals(Security.getProperty(NEGATIVE_TTL))) {
      Security.setProperty(NEGATIVE_TTL, seconds);
    }
  }

  /**
   * Returns the PEM file to trust, or empty if Java has a trust store. The runtime of a release has
   * none; it has a PEM file for systems without certificates.
   */
  static Optional<Path> trustStore(Path root, Path java) {
    Path security = java.resolve("lib/security");
    if (Files.exists(security.resolve("cacerts"))
        || Files.exists(security.resolve("jssecacerts"))) {
      return Optional.empty();
    }
    for (String name : BUNDLES) {
      Path bundle = root.resolve(name);
      if (Files.isReadable(bundle) && bundle.toFile().length() > 0) {
        return Optional.of(bundle);
      }
    }
    return Optional.of(security.resolve("cacerts.pem"));
  }

  private static void trust(Path bundle) {
    Security.addProvider(new PemTrust(bundle));
    Security.setProperty("ssl.TrustManagerFactory.algorithm", PemTrust.ALGORITHM);
  }
}
