package io.blipmq.api;

import io.blipmq.api.internal.TokenFile;
import java.nio.file.Path;

/**
 * Supplies the tokens of an identity provider, with which a client logs in to a remote broker.
 *
 * <p>The client asks on a thread of its own: before it connects, when half of the token's remaining
 * life has passed, and after a refusal. It renews its login on the open connection.
 */
@FunctionalInterface
public interface TokenSource {
  /**
   * Returns a current token. It may block, and may return the same token again.
   *
   * @throws Exception if there is no token now; the client logs that, and asks again in a second
   */
  String token() throws Exception;

  /** Returns a source that reads a file each time, so another program can replace the token. */
  static TokenSource file(Path file) {
    return new TokenFile(file);
  }
}
