package io.blipmq.gateway.connection.auth;

import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * The secret that several brokers share to accept each other's browser tokens. Only {@link Token}
 * reads it, so it signs nothing else. Immutable.
 */
public final class TokenSecret {
  public static final int MIN_BYTES = 32;

  private final byte[] bytes;

  private TokenSecret(byte[] bytes) {
    this.bytes = bytes;
  }

  /** Returns the secret with this text; empty if it has fewer than {@link #MIN_BYTES}. */
  public static Optional<TokenSecret> of(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    return bytes.length < MIN_BYTES ? Optional.empty() : Optional.of(new TokenSecret(bytes));
  }

  byte[] bytes() {
    return bytes.clone();
  }
}
