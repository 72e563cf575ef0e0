package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * A hashed password in one of mosquitto's two forms: {@code $7$iterations$salt$hash} is PBKDF2 with
 * HMAC-SHA512, and {@code $6$salt$hash} is SHA-512 of the password and the salt. Salt and hash are
 * in Base64. Immutable; {@link #toString} does not show it.
 */
public final class PasswordHash {
  private static final Pattern FORM =
      Pattern.compile(
          "\\$(?:6|7\\$([1-9][0-9]{0,6}))\\$((?:[A-Za-z0-9+/]{4})+(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?)"
              + "\\$([A-Za-z0-9+/]{86}==)");
  private static final int ITERATIONS = 210_000;
  private static final int SALT_BYTES = 12;
  private static final int HASH_BITS = 512;
  private static final int MAX_NAME_CHARS = 256;
  private static final int MAX_TEXT_CHARS = 512;

  private final String text;

  /** 0 for plain SHA-512. */
  private final int iterations;

  private final byte[] salt;
  private final byte[] hash;

  private PasswordHash(Matcher form) {
    this.text = form.group();
    this.iterations = form.group(1) == null ? 0 : Integer.parseInt(form.group(1));
    this.salt = Base64.getDecoder().decode(form.group(2));
    this.hash = Base64.getDecoder().decode(form.group(3));
  }

  /**
   * Returns the line of a password file for a user, with a new salt.
   *
   * @throws BlipException.InvalidRequest if a password file cannot hold that name
   */
  public static String line(String user, String password) {
    checkUserName(user);
    if (user.startsWith("#")) {
      throw new BlipException.InvalidRequest("a user name that begins with # is a comment");
    }
    byte[] salt = new byte[SALT_BYTES];
    new SecureRandom().nextBytes(salt);
    Base64.Encoder base64 = Base64.getEncoder();
    return user
        + ":$7$"
        + ITERATIONS
        + "$"
        + base64.encodeToString(salt)
        + "$"
        + base64.encodeToString(derive(password, salt, ITERATIONS));
  }

  static void checkUserName(String name) {
    if (name.isEmpty()
        || name.length() > MAX_NAME_CHARS
        || !name.equals(name.strip())
        || name.chars().anyMatch(c -> c == ':' || Character.isISOControl(c))) {
      throw new BlipException.InvalidRequest(
          "a user name must have 1 to "
              + MAX_NAME_CHARS
              + " characters, no colon or control character, and no space at either end");
    }
  }

  /**
   * Reads a hash. The error never quotes the text, which may be a password.
   *
   * @throws BlipException.InvalidRequest if the text is not a supported hash
   */
  static PasswordHash parse(String text) {
    Matcher form = FORM.matcher(text);
    if (text.length() <= MAX_TEXT_CHARS && form.matches()) {
      return new PasswordHash(form);
    }
    String problem =
        text.startsWith("$6$") || text.startsWith("$7$")
            ? "the password hash is damaged, or not in mosquitto's format"
            : text.startsWith("$")
                ? "only password hashes that begin with $6$ or $7$ are supported"
                : "the password is not hashed";
    throw new BlipException.InvalidRequest(problem + "; make a hash with: blipmq passwd USER");
  }

  int iterations() {
    return iterations;
  }

  /** Whether a password matches this hash. May take a large part of a second. */
  public boolean matches(String password) {
    return MessageDigest.isEqual(hash, derive(password, salt, iterations));
  }

  private static byte[] derive(String password, byte[] salt, int iterations) {
    try {
      if (iterations == 0) {
        MessageDigest digest = MessageDigest.getInstance("SHA-512");
        digest.update(password.getBytes(StandardCharsets.UTF_8));
        return digest.digest(salt);
      }
      return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512")
          .generateSecret(new PBEKeySpec(password.toCharArray(), salt, iterations, HASH_BITS))
          .getEncoded();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime does not support SHA-512", e);
    }
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PasswordHash that && text.equals(that.text);
  }

  @Override
  public int hashCode() {
    return text.hashCode();
  }

  @Override
  public String toString() {
    return "a password hash";
  }
}
