package io.blipmq.gateway;

import io.blipmq.api.internal.CertificateNames;
import io.blipmq.api.internal.PemFiles;
import io.netty.buffer.ByteBuf;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import javax.crypto.spec.PBEParameterSpec;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Selects a certificate that matches the client's server name (SNI), if the client can use one. Any
 * other client gets the JDK's choice. Any thread.
 *
 * <p>The JDK asks for one key type after another, and takes the first certificate that it gets,
 * whatever its name. In TLS 1.3, the types follow the client's signature algorithms, so this class
 * declines a type if another one has a match that the client can verify. In TLS 1.2, they follow
 * the common cipher suites, which a key manager cannot see. Declining could then fail a handshake,
 * so {@link #orderSuites} moves the suites of the matching certificates to the front instead.
 *
 * <p>Nor can a key manager see the client's curves, or whether it takes RSA-PSS keys. So that
 * method also notes, in the engine's initial session, the certificates that the hello rules out.
 */
final class CertificateSelector extends X509ExtendedKeyManager {
  private static final List<String> SERVER_USAGES = List.of("1.3.6.1.5.5.7.3.1", "2.5.29.37.0");

  /** The codes of the curves in TLS, by their size in bits. */
  private static final Map<Integer, Integer> CURVES = Map.of(256, 23, 384, 24, 521, 25);

  /** The JDK's key manager for all certificates. */
  private final X509ExtendedKeyManager all;

  /** Empty if there is only one certificate. */
  private final List<Candidate> candidates = new ArrayList<>();

  /**
   * A certificate.
   *
   * @param alias its alias in this class; those of the JDK have another form
   * @param names its host names, in lower case
   * @param alone the JDK's key manager for it alone, which checks its chain against the client
   */
  private record Candidate(
      String alias, PemFiles.Identity identity, List<String> names, X509ExtendedKeyManager alone) {
    X509Certificate certificate() {
      return identity.chain().getFirst();
    }

    String keyType() {
      return certificate().getPublicKey().getAlgorithm();
    }

    boolean isRuledOutBy(ByteBuf hello) {
      if (certificate().getPublicKey() instanceof ECPublicKey key) {
        Integer curve = CURVES.get(key.getParams().getOrder().bitLength());
        return curve == null || ClientHello.lacksCurve(hello, curve);
      }
      return keyType().equals("RSASSA-PSS") && ClientHello.lacksPssKeys(hello);
    }

    boolean wasRuledOut(SSLEngine engine, ExtendedSSLSession handshake) {
      // In TLS 1.3, the client's curves apply only to the key exchange.
      return engine.getSession().getValue(alias) != null
          && !(isVersion13(handshake) && keyType().equals("EC"));
    }

    boolean matches(String name) {
      String host = name.toLowerCase(Locale.ROOT);
      try {
        certificate().checkValidity();
        List<String> usages = certificate().getExtendedKeyUsage();
        return (usages == null || usages.stream().anyMatch(SERVER_USAGES::contains))
            && (names.contains(host) || names.contains(host.replaceFirst("^[^.]+", "*")));
      } catch (CertificateException e) {
        return false;
      }
    }
  }

  CertificateSelector(List<PemFiles.Identity> identities)
      throws IOException, GeneralSecurityException {
    all = keyManager(identities);
    if (identities.size() > 1) {
      for (PemFiles.Identity one : identities) {
        List<String> names =
            CertificateNames.hosts(one.chain().getFirst()).stream()
                .map(name -> name.toLowerCase(Locale.ROOT))
                .toList();
        candidates.add(
            new Candidate("named-" + candidates.size(), one, names, keyManager(List.of(one))));
      }
    }
  }

  /**
   * Prefers the cipher suites that fit the server name. Call it before the engine has any input.
   */
  void orderSuites(SSLEngine engine, ByteBuf hello) {
    if (candidates.isEmpty()) {
      return;
    }
    List<Candidate> named = new ArrayList<>();
    for (Candidate one : ClientHello.serverName(hello).map(this::named).orElse(List.of())) {
      if (one.isRuledOutBy(hello)) {
        engine.getSession().putValue(one.alias(), true);
      } else {
        named.add(one);
      }
    }
    if (!named.isEmpty()) {
      String[] suites = engine.getEnabledCipherSuites();
      Arrays.sort(
          suites,
          Comparator.comparing(
              suite -> named.stream().noneMatch(one -> CipherSuites.fits(suite, one.keyType()))));
      engine.setEnabledCipherSuites(suites);
    }
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal @Nullable [] issuers, SSLEngine engine) {
    String usual = all.chooseEngineServerAlias(keyType, issuers, engine);
    if (usual == null
        || candidates.isEmpty()
        || !(engine.getHandshakeSession() instanceof ExtendedSSLSession session)) {
      return usual;
    }
    List<Candidate> named =
        session.getRequestedServerNames().stream()
            .filter(SNIHostName.class::isInstance)
            .flatMap(name -> named(((SNIHostName) name).getAsciiName()).stream())
            .filter(one -> !one.wasRuledOut(engine, session))
            .toList();
    List<Candidate> usable =
        named.stream()
            .filter(one -> canVerify(session, one.certificate().getPublicKey()))
            .filter(
                one -> one.alone().chooseEngineServerAlias(one.keyType(), issuers, engine) != null)
            .toList();
    X509Certificate certificate = all.getCertificateChain(usual)[0];
    if (usable.stream().anyMatch(one -> one.certificate().equals(certificate))) {
      return usual;
    }
    for (Candidate one : usable) {
      if (one.keyType().equals(keyType)) {
        return one.alias();
      }
    }
    if (isVersion13(session)) {
      return usable.isEmpty() ? usual : null;
    }
    // Its suites were moved to the front, but the client cannot verify its signature.
    boolean misplaced =
        named.stream().anyMatch(one -> one.keyType().equals(keyType))
            && !canVerify(session, certificate.getPublicKey());
    return misplaced ? null : usual;
  }

  /** Some clients send an IP address as the name. It is no host name, so the JDK chooses. */
  private List<Candidate> named(String name) {
    return NetUtil.isValidIpV4Address(name)
        ? List.of()
        : candidates.stream().filter(one -> one.matches(name)).toList();
  }

  private static boolean isVersion13(ExtendedSSLSession session) {
    return session.getProtocol().equals("TLSv1.3");
  }

  /** Returns whether the client takes a handshake's signature by this key. */
  private static boolean canVerify(ExtendedSSLSession session, PublicKey key) {
    boolean strict = isVersion13(session);
    String needed =
        switch (key) {
          case EdECPublicKey edwards -> edwards.getParams().getName();
          // TLS 1.3 ties each curve to one digest, and P-521 to SHA-512.
          case ECPublicKey curve when strict ->
              "SHA" + Math.min(512, curve.getParams().getOrder().bitLength()) + "withECDSA";
          case ECPublicKey ignored -> "ECDSA";
          default -> strict ? "RSASSA-PSS" : "RSA";
        };
    return Arrays.stream(session.getPeerSupportedSignatureAlgorithms())
        .anyMatch(algorithm -> algorithm.contains(needed));
  }

  private static X509ExtendedKeyManager keyManager(List<PemFiles.Identity> identities)
      throws IOException, GeneralSecurityException {
    KeyManagerFactory factory = KeyManagerFactory.getInstance("NewSunX509");
    factory.init(store(identities), new char[0]);
    return (X509ExtendedKeyManager) factory.getKeyManagers()[0];
  }

  /**
   * Returns the keys in a store that never leaves memory. The key manager decrypts a key again in
   * each handshake, so the keys get one round of protection instead of the usual thousands.
   */
  static KeyStore store(List<PemFiles.Identity> identities)
      throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    var oneRound =
        new KeyStore.PasswordProtection(
            new char[0], "PBEWithHmacSHA256AndAES_256", new PBEParameterSpec(new byte[20], 1));
    for (PemFiles.Identity own : identities) {
      X509Certificate[] chain = own.chain().toArray(X509Certificate[]::new);
      store.setEntry(
          "key-" + store.size(), new KeyStore.PrivateKeyEntry(own.key(), chain), oneRound);
    }
    return store;
  }

  private PemFiles.@Nullable Identity identity(String alias) {
    return candidates.stream()
        .filter(one -> one.alias().equals(alias))
        .findFirst()
        .map(Candidate::identity)
        .orElse(null);
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    PemFiles.Identity own = identity(alias);
    return own == null
        ? all.getCertificateChain(alias)
        : own.chain().toArray(X509Certificate[]::new);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    PemFiles.Identity own = identity(alias);
    return own == null ? all.getPrivateKey(alias) : own.key();
  }

  @Override
  public String[] getServerAliases(String keyType, Principal[] issuers) {
    return all.getServerAliases(keyType, issuers);
  }

  @Override
  public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
    return all.chooseServerAlias(keyType, issuers, socket);
  }

  @Override
  public String[] getClientAliases(String keyType, Principal[] issuers) {
    return all.getClientAliases(keyType, issuers);
  }

  @Override
  public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
    return all.chooseClientAlias(keyTypes, issuers, socket);
  }
}
