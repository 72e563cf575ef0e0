package io.blipmq.wire;

import static io.blipmq.wire.Property.duration;
import static io.blipmq.wire.Property.flag;
import static io.blipmq.wire.Property.integer;
import static io.blipmq.wire.Property.text;
import static io.blipmq.wire.Property.time;

import io.blipmq.api.AddedBan;
import io.blipmq.api.Ban;
import io.blipmq.api.Bans;
import java.time.Duration;
import java.util.Optional;

/** The arguments and the result of the {@link Operations} on bans. */
public final class BanShapes {
  static final Property<String> LOGIN = text("login");
  static final Property<Optional<Duration>> DURATION = duration("duration_ms").optional();
  static final Property<String> REASON = text("reason").or("");

  public static final Shape<Ban> BAN =
      Shape.of(f ->
          new Ban(
              f.field(LOGIN, Ban::login),
              f.field(time("since_ms", "since"), Ban::since),
              f.field(time("until_ms", "until").optional(), Ban::until),
              f.field(REASON, Ban::reason)));

  static final Shape<AddedBan> ADDED =
      Shape.of(f ->
          new AddedBan(
              f.field(BAN, AddedBan::ban),
              f.field(integer("closed"), AddedBan::closedConnections),
              f.field(flag("replaced"), AddedBan::replaced)));

  private BanShapes() {}

  static AddedBan add(Bans bans, String login, Optional<Duration> duration, String reason) {
    return duration.isPresent() ? bans.add(login, duration.get(), reason) : bans.add(login, reason);
  }
}
