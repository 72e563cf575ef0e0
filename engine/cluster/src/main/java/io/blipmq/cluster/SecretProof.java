package io.blipmq.cluster;

import static io.blipmq.api.internal.KeyEncodings.encode;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.internal.PemFiles;
import java.io.ByteArrayInputStream;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.util.HexFormat;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;

/**
 * Proves and checks a {@link ClusterSecret}. Immutable.
 *
 * <p>Nodes speak mutual TLS. Each makes a key of its own, and a certificate for it that has an HMAC
 * of the secret in place of a signature. The handshake proves that a peer holds the certificate's
 * key, so a copied certificate is useless, and the secret is never sent. Names and dates mean
 * nothing in these certificates. The JDK would check the names for a plain {@code
 * X509TrustManager}, so this class implements all six methods of the extended one.
 */
final class SecretProof extends X509ExtendedTrustManager {
  private static final String HMAC = "HmacSHA256";
  private static final int INTEGER = 0x02;
  private static final int BIT_STRING = 0x03;
  private static final int TIME = 0x18;
  private static final int SEQUENCE = 0x30;

  /** The identifier of ECDSA with SHA-256, since TLS wants an algorithm that it knows. */
  private static final String ALGORITHM = "300a06082a8648ce3d040302";

  /** The secrets that admit a node. This node shows the first. */
  private final List<String> secrets;

  SecretProof(List<String> secrets) {
    this.secrets = secrets;
  }

  /** Creates a key, and a certificate with which its holder proves the secret. */
  PemFiles.Identity newIdentity() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      KeyPair pair = generator.generateKeyPair();
      byte[] name = new X500Principal("CN=BlipMQ node").getEncoded();
      byte[] algorithm = HexFormat.of().parseHex(ALGORITHM);
      byte[] dates =
          encode(
              SEQUENCE,
              encode(TIME, "19700101000000Z".getBytes(US_ASCII)),
              encode(TIME, "99991231235959Z".getBytes(US_ASCII)));
      byte[] serial = encode(INTEGER, new byte[] {1});
      byte[] body =
          encode(SEQUENCE, serial, algorithm, name, dates, name, pair.getPublic().getEncoded());
      byte[] proof = encode(BIT_STRING, new byte[1], proof(secrets.getFirst(), body));
      var encoded = new ByteArrayInputStream(encode(SEQUENCE, body, algorithm, proof));
      var certificate =
          (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(encoded);
      return new PemFiles.Identity(pair.getPrivate(), List.of(certificate));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime lacks P-256 or " + HMAC, e);
    }
  }

  private static byte[] proof(String secret, byte[] body) throws GeneralSecurityException {
    Mac mac = Mac.getInstance(HMAC);
    mac.init(new SecretKeySpec(secret.getBytes(UTF_8), HMAC));
    return mac.doFinal(body);
  }

  private void check(X509Certificate[] chain) throws CertificateException {
    try {
      for (String secret : secrets) {
        byte[] expected = proof(secret, chain[0].getTBSCertificate());
        if (MessageDigest.isEqual(expected, chain[0].getSignature())) {
          return;
        }
      }
    } catch (GeneralSecurityException e) {
      throw new CertificateException(e);
    }
    throw new CertificateException("the peer does not have this node's cluster.secret");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    check(chain);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
