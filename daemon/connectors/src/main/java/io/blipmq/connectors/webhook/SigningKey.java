package io.blipmq.connectors.webhook;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Plural;
import java.nio.charset.StandardCharsets;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * A secret that a webhook shares with its receiver. The string form does not reveal it. Immutable.
 *
 * @see <a href="https://github.com/standard-webhooks/standard-webhooks">the Standard Webhooks
 *     specification</a>
 */
public final class SigningKey {
  private static final String PREFIX = "whsec_";
  private static final int MIN_BYTES = 24;
  private static final int MAX_BYTES = 64;
  private static final String ALGORITHM = "HmacSHA256";

  private final SecretKeySpec secret;

  private SigningKey(byte[] secret) {
    this.secret = new SecretKeySpec(secret, ALGORITHM);
  }

  /**
   * Parses a key: {@code whsec_} followed by 24 to 64 bytes in Base64.
   *
   * @throws BlipException.InvalidRequest if the text is not a valid key
   */
  public static SigningKey of(String text) {
    byte[] secret;
    try {
      secret = Base64.getDecoder().decode(text.startsWith(PREFIX) ? text.substring(6) : "?");
    } catch (IllegalArgumentException e) {
      throw refused("text in another format");
    }
    if (secret.length < MIN_BYTES || secret.length > MAX_BYTES) {
      throw refused(Plural.plain(secret.length, "byte"));
    }
    return new SigningKey(secret);
  }

  /** Generates a random key and returns it in the form that {@link #of} accepts. */
  public static String generate() {
    byte[] secret = new byte[32];
    new SecureRandom().nextBytes(secret);
    return PREFIX + Base64.getEncoder().encodeToString(secret);
  }

  private static BlipException refused(String got) {
    return new BlipException.InvalidRequest(
        "a webhook's secret must be whsec_ followed by the base64 of %d to %d random bytes, got %s; \"echo whsec_$(openssl rand -base64 32)\" generates one"
            .formatted(MIN_BYTES, MAX_BYTES, got));
  }

  /** Returns a message's signature in the format of the header {@code webhook-signature}. */
  String sign(String id, long seconds, byte[] payload) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(secret);
      mac.update((id + "." + seconds + ".").getBytes(StandardCharsets.UTF_8));
      return "v1," + Base64.getEncoder().encodeToString(mac.doFinal(payload));
    } catch (NoSuchAlgorithmException | InvalidKeyException e) {
      throw new IllegalStateException("every JVM must support " + ALGORITHM, e);
    }
  }

  @Override
  public String toString() {
    return "SigningKey";
  }
}
