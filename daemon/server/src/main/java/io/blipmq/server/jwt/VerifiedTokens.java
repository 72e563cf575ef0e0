package io.blipmq.server.jwt;

import com.nimbusds.jose.jwk.JWKSet;
import io.blipmq.gateway.connection.auth.ConstantTime;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.server.config.ApiKeys;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers verified tokens, because HTTP presents one with every request. When it is full, it
 * starts again empty, which costs each client one more verification. Any thread.
 *
 * <p>It keeps only the digest of a signature, so its memory holds nothing that logs in. The header
 * and the claims are kept as they are, because comparing them is much faster than hashing them.
 */
final class VerifiedTokens {
  static final long MAX_BYTES = 16 << 20;

  /** The memory of an entry without its texts. */
  private static final int ENTRY_BYTES = 500;

  /** Covers the objects around the characters of a name or pattern too. */
  private static final int BYTES_PER_CHAR = 3;

  /** Longer claims are hashed with the signature, so that large tokens do not displace others. */
  private static final int MAX_START_CHARS = 2_048;

  /** A token in the form in which it is remembered: its start, and the digest of the rest. */
  static final class Key {
    private final byte[] start;
    private final ApiKeys.Digest rest;

    Key(String token) {
      int signature = token.indexOf('.', token.indexOf('.') + 1) + 1;
      int split = Math.min(signature, MAX_START_CHARS);
      start = token.substring(0, split).getBytes(StandardCharsets.UTF_8);
      rest = ApiKeys.Digest.of(token.substring(split));
    }

    /** Compares in constant time. */
    @Override
    public boolean equals(Object other) {
      return other instanceof Key key
          && rest.equals(key.rest)
          && ConstantTime.isEqual(start, key.start);
    }

    @Override
    public int hashCode() {
      return rest.hashCode();
    }
  }

  record Entry(Principal principal, SigningKeys issuer, JWKSet keys) {
    /** Returns the principal, unless the token has expired or its issuer's keys have changed. */
    @SuppressWarnings("ReferenceEquality") // other keys are another instance
    Optional<Principal> at(long nowMillis) {
      return nowMillis < principal.expiresMillis() && keys == issuer.current()
          ? Optional.of(principal)
          : Optional.empty();
    }
  }

  private final Map<Key, Entry> entries = new ConcurrentHashMap<>();

  /** Guarded by this. */
  private long bytes;

  Optional<Entry> find(Key token) {
    return Optional.ofNullable(entries.get(token));
  }

  /** Adds a token that these keys of an issuer have verified. */
  void add(Key token, Principal principal, SigningKeys issuer, JWKSet keys) {
    long chars =
        (long) principal.name().length()
            + principal.permissions().toString().length()
            + principal.claimsHint().length();
    long size =
        ENTRY_BYTES
            + token.start.length
            + BYTES_PER_CHAR * chars
            + (long) Long.BYTES * principal.claims().size();
    synchronized (this) {
      if (bytes + size > MAX_BYTES) {
        entries.clear();
        bytes = 0;
      }
      bytes += size;
      entries.put(token, new Entry(principal, issuer, keys));
    }
  }

  int size() {
    return entries.size();
  }
}
