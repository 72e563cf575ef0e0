package io.blipmq.cli.host;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import javax.net.ssl.ManagerFactoryParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.TrustManagerFactorySpi;
import org.jspecify.annotations.Nullable;

/**
 * Provides Java's usual trust managers, but with the authorities of a PEM file as the default, the
 * format that Linux systems use. The file is read when TLS first needs it. Any thread.
 */
final class PemTrust extends Provider {
  static final String ALGORITHM = "PKIX-PEM";
  private static final long serialVersionUID = 1;

  private transient @Nullable KeyStore authorities;

  PemTrust(Path bundle) {
    super("BlipMQ", "1", "Trusts the authorities in a PEM file");
    putService(
        new Service(this, "TrustManagerFactory", ALGORITHM, Factory.class.getName(), null, null) {
          @Override
          public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
            return new Factory(TrustManagerFactory.getInstance("PKIX"), bundle);
          }
        });
  }

  private synchronized KeyStore authorities(Path bundle) throws KeyStoreException {
    try {
      if (authorities == null) {
        authorities = read(bundle);
      }
      return authorities;
    } catch (IOException | GeneralSecurityException e) {
      throw new KeyStoreException("cannot read the authorities in " + bundle + ": " + e, e);
    }
  }

  private static KeyStore read(Path bundle) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    for (String block :
        Files.readString(bundle, StandardCharsets.ISO_8859_1).split("(?=-----BEGIN )", -1)) {
      try {
        var in = new ByteArrayInputStream(block.getBytes(StandardCharsets.ISO_8859_1));
        store.setCertificateEntry("ca-" + store.size(), factory.generateCertificate(in));
      } catch (CertificateException _) {
        // One certificate that Java cannot read must not cost the trust in all the others.
      }
    }
    return store;
  }

  private final class Factory extends TrustManagerFactorySpi {
    private final TrustManagerFactory usual;
    private final Path bundle;

    Factory(TrustManagerFactory usual, Path bundle) {
      this.usual = usual;
      this.bundle = bundle;
    }

    @Override
    protected void engineInit(@Nullable KeyStore chosen) throws KeyStoreException {
      usual.init(chosen == null ? authorities(bundle) : chosen);
    }

    @Override
    protected void engineInit(ManagerFactoryParameters parameters)
        throws InvalidAlgorithmParameterException {
      usual.init(parameters);
    }

    @Override
    protected TrustManager[] engineGetTrustManagers() {
      return usual.getTrustManagers();
    }
  }
}
