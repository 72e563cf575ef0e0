package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.TokenSource;
import java.util.regex.Pattern;

/** Asks a {@link TokenSource} once, and checks its answer. Stateless. */
public final class Tokens {
  /** The native protocol takes 64 KiB before a login. */
  private static final Pattern VALID = Pattern.compile("[!-~]{1,60000}");

  private static final Pattern JWT = Pattern.compile("eyJ[\\w.-]{8,}");

  private Tokens() {}

  /**
   * Returns the source's token without surrounding whitespace. May block.
   *
   * @throws BlipException.Unauthenticated if the source has none; the text shows no token
   */
  public static String fetch(TokenSource source) {
    String token;
    try {
      token = source.token();
    } catch (Exception | LinkageError | AssertionError e) {
      // The cause is left out, because its text may quote a provider's response.
      throw failure(
          source instanceof TokenSource.FromFile
              ? "cannot read the token file " + e.getMessage()
              : "the token source has failed with " + e);
    }
    token = token == null ? "" : token.replace("\uFEFF", "").strip();
    if (!VALID.matcher(token).matches()) {
      throw failure(
          name(source)
              + (token.isEmpty()
                  ? " gives no token"
                  : " must give the token alone, without spaces or other text"));
    }
    return token;
  }

  static String name(TokenSource source) {
    return source instanceof TokenSource.FromFile file
        ? "the token file " + file.file()
        : "the token source";
  }

  private static BlipException failure(String text) {
    return new BlipException.Unauthenticated(JWT.matcher(text).replaceAll("[token]"));
  }
}
