package io.blipmq.gateway.connection.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.blipmq.api.internal.BackgroundWork;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * Records the {@link Credential} of a login, and decides later whether it has ended, also after a
 * restart or on another node. Any thread; never blocks.
 *
 * <p>A fingerprint is stored beside the salt. That of a guessable secret therefore costs as much as
 * a password hash, and is computed once, in the background. All other results are complete at once.
 * A change of the algorithms or their constants needs a new version of the credential.
 *
 * <p>A password has no fingerprint, because its hash also changes with a new salt. Its credential
 * lasts as long as its user. That of a JWT does not end with the token: expiry is routine, and a
 * device that has died cannot renew, so its will would be lost.
 */
public final class Credentials {
  private static final int ITERATIONS = 210_000;
  private static final int FINGERPRINT_BYTES = 16;

  private final Authenticator authenticator;
  private final CertificatePath.Trust trust;
  private final byte[] salt;
  private final InstantSource clock;

  /** Only keys of the configuration are guessable, so this is bounded. Guarded by this. */
  private final Map<Secret, CompletableFuture<String>> slow = new HashMap<>();

  /** The last slow hash; each waits for the one before. Guarded by this. */
  private CompletableFuture<String> last = completedFuture("");

  /** The salt must be the same after a restart and on all nodes. */
  public Credentials(
      Authenticator authenticator, CertificatePath.Trust trust, byte[] salt, InstantSource clock) {
    this.authenticator = authenticator;
    this.trust = trust;
    this.salt = salt.clone();
    this.clock = clock;
  }

  /** Returns the credential of a client that has just logged in. */
  public CompletableFuture<Credential> of(
      Principal principal, Optional<CertificatePath> certificate) {
    List<Secret> secrets = authenticator.secrets(principal.name());
    boolean rootKnown = certificate.filter(trust::hasRoot).isPresent();
    long expiresMillis = principal.isJwt() ? 0 : principal.expiresMillis();
    return (secrets.isEmpty() ? completedFuture("") : fingerprint(secrets.getFirst()))
        .thenApply(print ->
            new Credential(expiresMillis, print, certificate, rootKnown, principal.name()));
  }

  /** Returns whether no part of a credential has expired, been revoked or been replaced. */
  public CompletableFuture<Boolean> isValid(Credential credential) {
    long now = clock.millis();
    if ((credential.expiresMillis() != 0 && now >= credential.expiresMillis())
        || credential
            .certificate()
            .filter(path -> hasEnded(path, credential.rootKnown(), now))
            .isPresent()) {
      return completedFuture(false);
    }
    if (credential.isUser()) {
      return completedFuture(authenticator.users().named(credential.name(), "").isPresent());
    }
    CompletableFuture<Boolean> found = completedFuture(credential.fingerprint().isEmpty());
    for (Secret secret : authenticator.secrets(credential.name())) {
      found =
          found.thenCompose(earlier ->
              earlier
                  ? completedFuture(true)
                  : fingerprint(secret).thenApply(credential.fingerprint()::equals));
    }
    return found;
  }

  private boolean hasEnded(CertificatePath path, boolean rootKnown, long nowMillis) {
    return nowMillis > path.expiresMillis()
        || trust.revokes(path)
        || (rootKnown && !trust.hasRoot(path));
  }

  private CompletableFuture<String> fingerprint(Secret secret) {
    return secret.guessable() ? slowly(secret) : completedFuture(hash(secret));
  }

  private synchronized CompletableFuture<String> slowly(Secret secret) {
    CompletableFuture<String> known = slow.get(secret);
    if (known == null) {
      known = last.handleAsync((before, failure) -> hash(secret), BackgroundWork::start);
      last = known;
      slow.put(secret, known);
    }
    return known;
  }

  private String hash(Secret secret) {
    try {
      byte[] hash;
      if (secret.guessable()) {
        var spec =
            new PBEKeySpec(
                secret.digest().toCharArray(), salt, ITERATIONS, FINGERPRINT_BYTES * Byte.SIZE);
        hash =
            SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512").generateSecret(spec).getEncoded();
      } else {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        digest.update(salt);
        hash = digest.digest(secret.digest().getBytes(UTF_8));
      }
      return HexFormat.of().formatHex(hash, 0, FINGERPRINT_BYTES);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has SHA-256 and PBKDF2", e);
    }
  }
}
