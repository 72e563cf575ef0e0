package io.blipmq.gateway.connection.auth;

import io.blipmq.core.Broker;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.HexFormat;

/** The random secret from which pseudonyms and token signatures are derived. Stateless. */
public final class BrokerSecret {
  private static final int BYTES = 16;

  private BrokerSecret() {}

  /** Returns a public text that lasts as long as the secret. Bridges store it, so keep its form. */
  public static String brokerId(Broker broker) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update("broker id".getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(digest.digest(of(broker)), 0, Long.BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  /** Returns the secret. It lasts as long as the journal, and is the same on every node. */
  public static byte[] of(Broker broker) {
    return broker
        .protocolState()
        .secret(() -> {
          byte[] secret = new byte[BYTES];
          new SecureRandom().nextBytes(secret);
          return secret;
        });
  }
}
