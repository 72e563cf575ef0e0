package io.blipmq.connectors.tls;

import io.blipmq.api.TlsOptions;
import io.blipmq.api.internal.PemFiles;
import io.blipmq.api.internal.Renewing;
import io.blipmq.api.spi.Logger;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Builds client TLS from certificates and keys in PEM files. Stateless. */
public final class PemTls {
  private static final Logger LOG = Logger.of(PemTls.class);
  private static final char[] NO_PASSWORD = {};

  private PemTls() {}

  /** Encrypts a connection, and checks that the server's certificate is for that host. */
  public static Socket handshake(
      SSLSocketFactory sockets, Socket socket, String host, String... alpn) throws IOException {
    SSLSocket encrypted = (SSLSocket) sockets.createSocket(socket, host, socket.getPort(), true);
    SSLParameters parameters = encrypted.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    parameters.setApplicationProtocols(alpn);
    encrypted.setSSLParameters(parameters);
    encrypted.startHandshake();
    return encrypted;
  }

  /** Like {@link #sockets}, but reads the files again whenever they have changed. */
  public static Supplier<SSLSocketFactory> renewing(TlsOptions options) throws IOException {
    return Renewing.load(
        files(options),
        () -> sockets(options),
        e -> LOG.warn("event=connector_tls_not_renewed reason=\"{}\"", e.getMessage()));
  }

  /** Returns the files that the options name. */
  private static List<Path> files(TlsOptions options) {
    return Stream.of(options.trust(), options.certificate(), options.key())
        .flatMap(Optional::stream)
        .toList();
  }

  /** Builds a socket factory from the options' files. Without files, Java's defaults apply. */
  public static SSLSocketFactory sockets(TlsOptions options) throws IOException {
    if (options.equals(TlsOptions.defaults())) {
      return (SSLSocketFactory) SSLSocketFactory.getDefault();
    }
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys(options), trust(options), null);
      return context.getSocketFactory();
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException("cannot use the TLS files: " + e.getMessage(), e);
    }
  }

  private static TrustManager @Nullable [] trust(TlsOptions options)
      throws IOException, GeneralSecurityException {
    if (options.trust().isEmpty()) {
      return null;
    }
    KeyStore store = empty();
    int number = 0;
    for (Certificate each : PemFiles.certificates(options.trust().get())) {
      store.setCertificateEntry("trusted-" + number++, each);
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory.getTrustManagers();
  }

  private static KeyManager @Nullable [] keys(TlsOptions options)
      throws IOException, GeneralSecurityException {
    if (options.key().isEmpty() || options.certificate().isEmpty()) {
      return null;
    }
    KeyStore store = empty();
    PemFiles.Identity own = PemFiles.identity(options.certificate().get(), options.key().get());
    store.setKeyEntry("own", own.key(), NO_PASSWORD, own.chain().toArray(new Certificate[0]));
    KeyManagerFactory factory =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, NO_PASSWORD);
    return factory.getKeyManagers();
  }

  private static KeyStore empty() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, NO_PASSWORD);
    return store;
  }
}
