package io.blipmq.cli.host;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.security.Key;
import java.security.KeyStoreException;
import java.security.KeyStoreSpi;
import java.security.Provider;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.Collections;
import java.util.Date;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A read-only key store of the certificates in a PEM file, the format that Linux systems use. */
final class PemTrustStore extends KeyStoreSpi {
  static final String TYPE = "PEM-BUNDLE";

  private final Map<String, Certificate> certificates = new LinkedHashMap<>();

  /** Returns a provider of the key store type {@link #TYPE}. */
  static Provider provider() {
    return new PemProvider();
  }

  @Override
  public void engineLoad(@Nullable InputStream in, char @Nullable [] password)
      throws IOException, CertificateException {
    certificates.clear();
    if (in == null) {
      return;
    }
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    Matcher block =
        Pattern.compile("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----")
            .matcher(new String(in.readAllBytes(), StandardCharsets.ISO_8859_1));
    while (block.find()) {
      byte[] text = block.group().getBytes(StandardCharsets.ISO_8859_1);
      try {
        Certificate certificate = factory.generateCertificate(new ByteArrayInputStream(text));
        certificates.put("ca-" + certificates.size(), certificate);
      } catch (CertificateException _) {
        // One certificate that Java cannot read must not cost the trust in all the others.
      }
    }
  }

  @Override
  public Enumeration<String> engineAliases() {
    return Collections.enumeration(certificates.keySet());
  }

  @Override
  public int engineSize() {
    return certificates.size();
  }

  @Override
  public boolean engineContainsAlias(String alias) {
    return certificates.containsKey(alias);
  }

  @Override
  public boolean engineIsCertificateEntry(String alias) {
    return certificates.containsKey(alias);
  }

  @Override
  public @Nullable Certificate engineGetCertificate(String alias) {
    return certificates.get(alias);
  }

  @Override
  public @Nullable String engineGetCertificateAlias(Certificate certificate) {
    return certificates.keySet().stream()
        .filter(alias -> certificate.equals(certificates.get(alias)))
        .findFirst()
        .orElse(null);
  }

  @Override
  public boolean engineIsKeyEntry(String alias) {
    return false;
  }

  @Override
  public @Nullable Key engineGetKey(String alias, char[] password) {
    return null;
  }

  @Override
  public Certificate @Nullable [] engineGetCertificateChain(String alias) {
    return null;
  }

  @Override
  public @Nullable Date engineGetCreationDate(String alias) {
    return null;
  }

  @Override
  public void engineSetKeyEntry(String alias, Key key, char[] password, Certificate[] chain)
      throws KeyStoreException {
    throw readOnly();
  }

  @Override
  public void engineSetKeyEntry(String alias, byte[] key, Certificate[] chain)
      throws KeyStoreException {
    throw readOnly();
  }

  @Override
  public void engineSetCertificateEntry(String alias, Certificate certificate)
      throws KeyStoreException {
    throw readOnly();
  }

  @Override
  public void engineDeleteEntry(String alias) throws KeyStoreException {
    throw readOnly();
  }

  @Override
  public void engineStore(OutputStream out, char[] password) throws IOException {
    throw new IOException(readOnly());
  }

  private static KeyStoreException readOnly() {
    return new KeyStoreException("a PEM trust store is read-only");
  }

  private static final class PemProvider extends Provider {
    private static final long serialVersionUID = 1;

    PemProvider() {
      super("BlipMQ", "1", "Trust stores in PEM files");
      putService(
          new Service(this, "KeyStore", TYPE, PemTrustStore.class.getName(), null, null) {
            @Override
            public Object newInstance(@Nullable Object parameter) {
              return new PemTrustStore();
            }
          });
    }
  }
}
