package io.blipmq.gateway.connection.auth;

import io.blipmq.core.Broker;
import java.security.SecureRandom;

/** The random secret from which pseudonyms and token signatures are derived. Stateless. */
public final class BrokerSecret {
  private static final int BYTES = 16;

  private BrokerSecret() {}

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
