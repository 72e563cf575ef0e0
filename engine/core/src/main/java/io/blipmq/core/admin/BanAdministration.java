package io.blipmq.core.admin;

import io.blipmq.api.AddedBan;
import io.blipmq.api.Ban;
import io.blipmq.api.Bans;
import io.blipmq.api.BlipException;
import io.blipmq.api.Units;
import io.blipmq.core.port.LogThread;
import io.blipmq.core.registry.ClusterLevel;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.table.BanList;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The operations on bans, for one caller. Any thread that may wait for the log. */
record BanAdministration(Registry registry, ClientDirectory directory, Caller caller)
    implements Bans {
  private static final Pattern LOGIN =
      Pattern.compile("[A-Za-z0-9._-]{1,64}|(user|cert):.+|jwt:[^#]+#.+|claim:[^=]+=.+");
  private static final int MAX_LOGIN_CHARS = 1_024;
  private static final int MAX_REASON_CHARS = 256;
  private static final Duration MAX_DURATION = Duration.ofDays(36_525);
  private static final int MAX_PAGE = 2_000;

  @Override
  public AddedBan add(String login, String reason) {
    return ban(login, Optional.empty(), reason);
  }

  @Override
  public AddedBan add(String login, Duration duration, String reason) {
    return ban(login, Optional.of(duration), reason);
  }

  private AddedBan ban(String login, Optional<Duration> duration, String reason) {
    begin();
    check(login, reason);
    duration.ifPresent(BanAdministration::check);
    ClusterLevel.require(registry, "a ban");
    Instant now = now();
    var ban = new Ban(login, now, duration.map(time -> now.plusMillis(time.toMillis())), reason);
    int covered = directory.countOf(login);
    var recorded = new RecordedFuture();
    Optional<Ban> before;
    synchronized (bans()) {
      checkCallerStays(login);
      before = bans().find(login);
      bans().put(ban, recorded);
    }
    // The event's own member "reason" is that of a failure.
    Map<String, String> detail =
        new HashMap<>(reason.isEmpty() ? Map.of() : Map.of("note", reason));
    ban.until().ifPresent(until -> detail.put("until", until.toString()));
    finish(recorded, new AuditEvent("ban.added", login, detail), before, Optional.of(ban));
    return new AddedBan(ban, covered, before.filter(one -> one.holdsAt(now)).isPresent());
  }

  private static void check(String login, String reason) {
    if (login.length() > MAX_LOGIN_CHARS || !LOGIN.matcher(login).matches()) {
      throw new BlipException.InvalidRequest(
          ("cannot ban \"%.100s\"; name user:NAME, cert:NAME, jwt:ISSUER#SUBJECT, claim:NAME=VALUE"
                  + " or an API key, in at most %d characters")
              .formatted(login, MAX_LOGIN_CHARS));
    }
    if (reason.length() > MAX_REASON_CHARS) {
      throw new BlipException.InvalidRequest(
          "a reason of %d characters; use at most %d".formatted(reason.length(), MAX_REASON_CHARS));
    }
  }

  private static void check(Duration duration) {
    if (duration.compareTo(Duration.ofMillis(1)) < 0 || duration.compareTo(MAX_DURATION) > 0) {
      throw new BlipException.InvalidRequest(
          "a ban for %s; use 1 millisecond to 100 years, or no duration"
              .formatted(Units.text(duration)));
    }
  }

  /** Keeps one administrator, the caller, even if two ban each other at the same time. */
  private void checkCallerStays(String login) {
    if (caller.isKnownAs(login)) {
      throw new BlipException.Conflict(
          "a ban of "
              + login
              + " would shut out its own caller; use another administrator's login");
    }
    Instant now = now();
    Stream<Ban> claims =
        bans().after(Ban.CLAIM_PREFIX).takeWhile(ban -> ban.login().startsWith(Ban.CLAIM_PREFIX));
    if (Stream.concat(bans().find(caller.name()).stream(), claims)
        .anyMatch(ban -> ban.holdsAt(now) && caller.isKnownAs(ban.login()))) {
      throw new BlipException.NotPermitted(caller.name() + " is banned");
    }
  }

  @Override
  public boolean remove(String login) {
    begin();
    var recorded = new RecordedFuture();
    Optional<Ban> before;
    synchronized (bans()) {
      before = bans().find(login).filter(ban -> ban.holdsAt(now()));
      if (before.isEmpty()) {
        return false;
      }
      bans().remove(login, recorded);
    }
    finish(recorded, new AuditEvent("ban.removed", login, Map.of()), before, Optional.empty());
    return true;
  }

  @Override
  public List<Ban> list(String after, int max) {
    caller.checkWatch();
    if (max < 1) {
      throw new BlipException.InvalidRequest("a page of " + max + " bans; ask for at least 1");
    }
    Instant now = now();
    return bans()
        .after(after)
        .filter(ban -> ban.holdsAt(now))
        .limit(Math.min(max, MAX_PAGE))
        .toList();
  }

  private void begin() {
    caller.checkManage();
    LogThread.checkMayWait();
    registry.refuseIfClosed();
  }

  private void finish(
      RecordedFuture recorded, AuditEvent event, Optional<Ban> before, Optional<Ban> after) {
    try {
      new PendingChange(recorded, caller, Optional.of(event)).finish();
    } catch (BlipException e) {
      bans().undo(event.target(), before, after);
      throw e;
    }
  }

  private BanList bans() {
    return registry.tables().bans();
  }

  private Instant now() {
    return Instant.ofEpochMilli(registry.services().millis());
  }
}
