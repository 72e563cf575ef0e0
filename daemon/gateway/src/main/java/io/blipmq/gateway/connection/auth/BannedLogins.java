package io.blipmq.gateway.connection.auth;

import io.blipmq.api.Ban;
import io.blipmq.api.BlipException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The bans, indexed for the check at each login. Any thread; lookups take no lock. */
public final class BannedLogins {
  /** Has no bans, and takes none. */
  static final BannedLogins NONE = new BannedLogins(Map.of(), Map.of(), InstantSource.system());

  private final Map<String, Ban> byName;
  private final Map<Long, Ban> byClaim;
  private final InstantSource clock;

  public BannedLogins(InstantSource clock) {
    this(new ConcurrentHashMap<>(), new ConcurrentHashMap<>(), clock);
  }

  private BannedLogins(Map<String, Ban> byName, Map<Long, Ban> byClaim, InstantSource clock) {
    this.byName = byName;
    this.byClaim = byClaim;
    this.clock = clock;
  }

  /** Sets a login's ban, or removes it if the ban is null. */
  public void set(String login, @Nullable Ban ban) {
    if (login.startsWith(Ban.CLAIM_PREFIX)) {
      set(byClaim, ClaimSummary.digest(login), ban);
    } else {
      set(byName, login, ban);
    }
  }

  private static <K> void set(Map<K, Ban> index, K key, @Nullable Ban ban) {
    if (ban == null) {
      index.remove(key);
    } else {
      index.put(key, ban);
    }
  }

  /** Returns a ban that holds for a principal now. */
  public Optional<Ban> find(Principal principal) {
    Ban named = byName.get(principal.name());
    if (named == null && byClaim.isEmpty()) {
      return Optional.empty();
    }
    Instant now = clock.instant();
    return Stream.concat(
            Stream.ofNullable(named),
            principal
                .claims()
                .digests()
                .boxed()
                .flatMap(one -> Stream.ofNullable(byClaim.get(one))))
        .filter(ban -> ban.holdsAt(now))
        .findFirst();
  }

  /** Returns whether any ban holds now. */
  public boolean anyHolds() {
    Instant now = clock.instant();
    return Stream.concat(byName.values().stream(), byClaim.values().stream())
        .anyMatch(ban -> ban.holdsAt(now));
  }

  /** Throws {@link BlipException.NotPermitted} if a principal is banned. */
  public void check(Principal principal) {
    Optional<Ban> ban = find(principal);
    if (ban.isPresent()) {
      throw new BlipException.NotPermitted(
          ban.get().login()
              + " is banned"
              + ban.get().until().map(until -> " until " + until).orElse("")
              + "; ask the broker's operator");
    }
  }
}
