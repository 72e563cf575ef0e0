package io.blipmq.gateway.http;

import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.auth.ConstantTime;
import io.blipmq.gateway.connection.auth.JwtLogins;
import io.blipmq.gateway.connection.auth.Principal;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the JWT that a connection sends again and again, so that it need not be decoded and
 * hashed each time. Every request still {@linkplain JwtLogins#recheck checks} its expiry and its
 * signing key. Used on the connection's event loop.
 */
final class LastToken {
  /** Bounds the memory of an idle connection. */
  private static final int MAX_CHARS = 4_096;

  private static final byte[] NONE = {};

  private byte[] header = NONE;

  /** Null until the header is repeated, because a proxy may send another token each time. */
  private @Nullable Supplier<Optional<Principal>> recheck;

  /** Returns the principal if the request repeats the last token, and that is still valid. */
  Optional<Principal> find(HttpHeaders headers, GatewayServices services) {
    if (header.length == 0 || !isSame(headers.get(HttpHeaderNames.AUTHORIZATION, ""))) {
      return Optional.empty();
    }
    if (recheck == null) {
      recheck = services.authenticator().jwts().recheck(ApiKey.bearer(headers).orElseThrow());
    }
    return recheck.get();
  }

  /** Notes a request that {@link #find} has not recognized, and the credential that it has. */
  void note(HttpHeaders headers, Optional<String> key, GatewayServices services) {
    boolean isJwt = key.filter(services::isJwt).isPresent() && ApiKey.isInHeader(headers);
    String value = isJwt ? headers.get(HttpHeaderNames.AUTHORIZATION, "") : "";
    header = isJwt && value.length() <= MAX_CHARS ? bytes(value) : NONE;
    recheck = null;
  }

  /** Compares in constant time, because a proxy's connection carries many clients' tokens. */
  private boolean isSame(String other) {
    return ConstantTime.isEqual(header, bytes(other));
  }

  /** A header's characters stand for bytes. */
  private static byte[] bytes(String value) {
    return value.getBytes(StandardCharsets.ISO_8859_1);
  }
}
