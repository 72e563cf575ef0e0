package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.table.Table;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;

/**
 * Derives the name by which a message identifies its publisher. Readers can see that name, so it is
 * a keyed hash that does not reveal the client identifier, even to guessing. Any thread.
 */
final class Pseudonyms {
  private static final String KEY = "key";
  private static final int KEY_BYTES = 16;
  private static final int PSEUDONYM_BYTES = 12;

  private final byte[] key;

  /** Loads the key from the table, or generates one. */
  Pseudonyms(Table table) {
    Message known = table.get(KEY);
    if (known != null) {
      key = known.payload();
      return;
    }
    key = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(key);
    try {
      table.put(KEY, Message.of(key), Table.NOBODY);
    } catch (BlipException.QueueFull e) {
      // The key then changes at the next restart, and clients may get their own messages back.
    }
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
