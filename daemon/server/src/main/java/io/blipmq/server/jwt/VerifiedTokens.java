package io.blipmq.server.jwt;

import com.nimbusds.jose.jwk.JWKSet;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.server.config.ApiKeys;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers verified tokens by their digests, because HTTP presents one with every request. When it
 * is full, it starts again empty, which costs each client one more verification. Any thread.
 */
final class VerifiedTokens {
  static final long MAX_BYTES = 8 << 20;

  /** The memory of an entry without its texts. */
  private static final int ENTRY_BYTES = 400;

  /** Covers the objects around the characters of a name or pattern too. */
  private static final int BYTES_PER_CHAR = 3;

  private record Entry(Principal principal, SigningKeys issuer, JWKSet keys) {}

  private final Map<ApiKeys.Digest, Entry> entries = new ConcurrentHashMap<>();

  /** Guarded by this. */
  private long bytes;

  /** Returns a token's principal, unless it has expired or its issuer's keys have changed. */
  @SuppressWarnings("ReferenceEquality") // other keys are another instance
  Optional<Principal> find(ApiKeys.Digest token, long nowMillis) {
    Entry entry = entries.get(token);
    return entry != null
            && nowMillis < entry.principal.expiresMillis()
            && entry.keys == entry.issuer.current()
        ? Optional.of(entry.principal)
        : Optional.empty();
  }

  /** Adds a token that these keys of an issuer have verified. */
  void add(ApiKeys.Digest token, Principal principal, SigningKeys issuer, JWKSet keys) {
    long chars =
        (long) principal.name().length()
            + principal.permissions().toString().length()
            + principal.claimsHint().length();
    long size = ENTRY_BYTES + BYTES_PER_CHAR * chars;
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
