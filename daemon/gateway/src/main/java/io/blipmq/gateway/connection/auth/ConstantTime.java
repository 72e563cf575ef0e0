package io.blipmq.gateway.connection.auth;

import java.nio.ByteBuffer;

/**
 * Compares secrets as long as a JWT, for which {@link java.security.MessageDigest#isEqual} is
 * slower than a hash. Stateless.
 */
public final class ConstantTime {
  private ConstantTime() {}

  /** Compares in a time that depends only on the lengths. */
  public static boolean isEqual(byte[] one, byte[] other) {
    if (one.length != other.length) {
      return false;
    }
    ByteBuffer left = ByteBuffer.wrap(one);
    ByteBuffer right = ByteBuffer.wrap(other);
    long difference = 0;
    int at = 0;
    for (; at <= one.length - Long.BYTES; at += Long.BYTES) {
      difference |= left.getLong(at) ^ right.getLong(at);
    }
    for (; at < one.length; at++) {
      difference |= one[at] ^ other[at];
    }
    return difference == 0;
  }
}
