package io.blipmq.gateway.mqtt;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;

/**
 * Derives the name by which a message identifies its publisher. Readers can see that name, so it is
 * a keyed hash that does not reveal the client identifier, even to guessing. Any thread.
 */
final class Pseudonyms {

  private static final int PSEUDONYM_BYTES = 12;

  private final byte[] key;

  Pseudonyms(byte[] key) {
    this.key = key;
  }

  String of(String clientId) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(key);
      byte[] hash = digest.digest(clientId.getBytes(StandardCharsets.UTF_8));
      return Base64.getEncoder().encodeToString(Arrays.copyOf(hash, PSEUDONYM_BYTES));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
