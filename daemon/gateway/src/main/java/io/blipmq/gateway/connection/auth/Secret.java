package io.blipmq.gateway.connection.auth;

/**
 * An API key, in the form that the broker holds. The string form omits it.
 *
 * @param digest changes whenever the secret does
 * @param guessable whether the digest is cheap to compute from a secret that may be weak
 */
public record Secret(String digest, boolean guessable) {
  @Override
  public String toString() {
    return "a secret";
  }
}
