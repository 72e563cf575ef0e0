package io.blipmq.server.jwt;

import static io.blipmq.server.jwt.SignedToken.refused;
import static io.blipmq.server.jwt.SignedToken.shown;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.nimbusds.jose.jwk.JWKSet;
import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.auth.ClaimSummary;
import io.blipmq.gateway.connection.auth.JwtLogins;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.auth.Token;
import io.blipmq.server.config.ApiKeys;
import io.blipmq.server.config.ClaimTemplate;
import io.blipmq.server.config.JwtEntry;
import io.blipmq.server.config.JwtIssuer;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Verifies tokens against the {@code [[auth.jwt]]} tables. Any thread; never blocks. */
public final class JwtVerifier implements JwtLogins, AutoCloseable {
  private record Issuer(String name, SigningKeys keys, List<JwtEntry> tables) {
    /** Returns the fields that all of its tables share. */
    JwtIssuer config() {
      return tables.getFirst().issuer();
    }
  }

  private final Map<String, Issuer> issuers;
  private final InstantSource clock;
  private final VerifiedTokens verified = new VerifiedTokens();

  private JwtVerifier(Map<String, Issuer> issuers, InstantSource clock) {
    this.issuers = issuers;
    this.clock = clock;
  }

  /**
   * Reads the files that the tables name. No provider is asked before {@link #start}.
   *
   * @throws IOException if a file is missing or invalid
   */
  public static JwtVerifier open(List<JwtEntry> tables) throws IOException {
    return open(tables, SigningKeys.Timing.DEFAULT, InstantSource.system());
  }

  static JwtVerifier open(List<JwtEntry> tables, SigningKeys.Timing timing, InstantSource clock)
      throws IOException {
    Map<String, Issuer> issuers = new LinkedHashMap<>();
    for (JwtEntry table : tables) {
      String name = table.issuer().name();
      Issuer issuer = issuers.get(name);
      if (issuer == null) {
        issuer = new Issuer(name, SigningKeys.open(table.issuer(), timing), new ArrayList<>());
        issuers.put(name, issuer);
      }
      issuer.tables.add(table);
    }
    return new JwtVerifier(issuers, clock);
  }

  /** Begins to fetch the keys in the background. */
  public void start() {
    issuers.values().forEach(issuer -> issuer.keys.start());
  }

  /** Fetches all keys again soon. */
  public void refresh() {
    issuers.values().forEach(issuer -> issuer.keys.refresh());
  }

  /** Returns why the last fetch failed, by the names of the issuers for which it did. */
  public Map<String, String> problems() {
    return byIssuer(SigningKeys::problem);
  }

  /** Says which entries of a key set were skipped or that it has no key, by issuer. */
  public Map<String, String> flaws() {
    return byIssuer(SigningKeys::flaw);
  }

  /** Returns the issuers whose key set has no usable key. */
  public Set<String> withoutKeys() {
    return byIssuer(keys -> keys.flaw().filter(_ -> keys.current().isEmpty())).keySet();
  }

  private Map<String, String> byIssuer(Function<SigningKeys, Optional<String>> report) {
    Map<String, String> reports = new LinkedHashMap<>();
    issuers.forEach((name, one) -> report.apply(one.keys).ifPresent(it -> reports.put(name, it)));
    return reports;
  }

  @Override
  public boolean isFor(String credential) {
    return !issuers.isEmpty() && Token.isJwt(credential);
  }

  @Override
  public CompletableFuture<Principal> verify(String token) {
    String text = ApiKeys.stripped(token);
    var key = new VerifiedTokens.Key(text);
    Optional<Principal> known = verified.find(key).flatMap(one -> one.at(clock.millis()));
    try {
      return known.isPresent()
          ? completedFuture(known.get())
          : verify(SignedToken.parse(text), key);
    } catch (BlipException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public Supplier<Optional<Principal>> recheck(String token) {
    var entry = verified.find(new VerifiedTokens.Key(ApiKeys.stripped(token)));
    return () -> entry.flatMap(one -> one.at(clock.millis()));
  }

  private CompletableFuture<Principal> verify(SignedToken token, VerifiedTokens.Key key) {
    String name = token.claims().getIssuer();
    Issuer issuer = issuers.get(name);
    if (issuer == null) {
      throw refused(
          "the token's issuer (iss) is " + shown(name) + ", which auth.jwt does not name");
    }
    token.checkAlgorithm(issuer.config().secrets());
    // An old token needs no fetch, and its holder must learn that it has expired.
    var ignored = token.checkTimes(clock.millis());
    JWKSet keys = issuer.keys.current();
    if (token.isSignedBy(keys)) {
      return completedFuture(admit(token, key, issuer, keys));
    }
    if (!issuer.config().secrets().isEmpty()) {
      throw token.notSignedBy(keys);
    }
    if (token.findsKeyIn(keys)) {
      // The provider may have replaced a key without changing its id.
      issuer.keys.refresh();
      throw token.notSignedBy(keys);
    }
    return issuer
        .keys
        .await(token::isSignedBy)
        .thenApply(answered -> {
          JWKSet fresh = issuer.keys.current();
          if (token.isSignedBy(fresh)) {
            return admit(token, key, issuer, fresh);
          }
          throw answered
              ? token.notSignedBy(fresh)
              : new BlipException.SigningKeyUnavailable(
                  "the token's signing key cannot be fetched from its issuer now; try again");
        });
  }

  private Principal admit(SignedToken token, VerifiedTokens.Key key, Issuer issuer, JWKSet keys) {
    long expiresMillis = token.checkTimes(clock.millis());
    var claims = new TokenClaims(token.jwt().getPayload().toJSONObject());
    List<JwtEntry> addressed =
        issuer.tables.stream().filter(table -> claims.has(table.audience())).toList();
    if (addressed.isEmpty()) {
      String claim = issuer.tables.getFirst().audience().path();
      throw refused(
          "the token's audience (%s) is %s, which auth.jwt does not name"
              .formatted(claim, shown(claims.json().get(claim))));
    }
    List<JwtEntry> matching =
        addressed.stream().filter(table -> table.require().stream().allMatch(claims::has)).toList();
    if (matching.isEmpty()) {
      throw refused(
          "the token lacks a value that auth.jwt requires, in "
              + addressed.stream()
                  .flatMap(table -> table.require().stream())
                  .filter(wanted -> !claims.has(wanted))
                  .map(JwtEntry.Claim::path)
                  .distinct()
                  .toList());
    }
    Permissions granted = claims.permissions(matching);
    List<String> unusable = claims.unusable(matching);
    String name = prefix(issuer) + claims.subject(issuer.config().subjectClaim());
    var principal =
        new Principal(
            name, granted, true, true, expiresMillis, new ClaimSummary(unusable, claims.pairs()));
    if (!unusable.isEmpty() && Permissions.NONE.covers(granted)) {
      throw refused("the token has no permissions" + principal.claimsHint());
    }
    verified.add(key, principal, issuer.keys, keys);
    return principal;
  }

  /** A subject is unique only within its issuer, whose name has no #. */
  private static String prefix(Issuer issuer) {
    return Principal.JWT_PREFIX + issuer.name + "#";
  }

  @Override
  public Optional<Principal> absent(String name) {
    return issuers.values().stream()
        .filter(issuer -> name.startsWith(prefix(issuer)))
        .findFirst()
        .map(issuer ->
            issuer.tables.stream()
                .flatMap(table -> table.publish().stream())
                .map(ClaimTemplate::anyTopics)
                .toList())
        .map(topics -> new Principal(name, Permissions.of(topics, List.of(), false)));
  }

  @Override
  public void close() {
    issuers.values().forEach(issuer -> issuer.keys.close());
  }
}
