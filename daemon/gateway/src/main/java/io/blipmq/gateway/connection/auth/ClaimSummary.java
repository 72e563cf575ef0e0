package io.blipmq.gateway.connection.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.Ban;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

/**
 * What a principal keeps of its JWT's claims. A ban may name any value, so it has an 8-byte digest
 * of each, which takes far less memory than the texts. Immutable.
 */
public final class ClaimSummary {
  public static final ClaimSummary NONE = new ClaimSummary(List.of(), List.of());

  private final List<String> unusable;
  private final long[] digests;

  /**
   * Summarizes a token.
   *
   * @param unusable the claims that patterns name, and that the token lacks or cannot use
   * @param values all values of the token, each as {@code NAME=VALUE}
   */
  public ClaimSummary(List<String> unusable, List<String> values) {
    this.unusable = List.copyOf(unusable);
    this.digests = values.stream().mapToLong(one -> digest(Ban.CLAIM_PREFIX + one)).toArray();
  }

  /** Returns the digest of a login of the form {@code claim:NAME=VALUE}. */
  static long digest(String login) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(login.getBytes(UTF_8));
      return ByteBuffer.wrap(hash).getLong();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  List<String> unusable() {
    return unusable;
  }

  LongStream digests() {
    return Arrays.stream(digests);
  }

  /** Returns the number of values. */
  public int size() {
    return digests.length;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ClaimSummary that
        && unusable.equals(that.unusable)
        && Arrays.equals(digests, that.digests);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(digests);
  }
}
