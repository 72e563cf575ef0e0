package io.blipmq.wire;

import static io.blipmq.wire.Property.duration;
import static io.blipmq.wire.Property.text;
import static io.blipmq.wire.Property.time;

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

  private BanShapes() {}

  static Ban add(Bans bans, String login, Optional<Duration> duration, String reason) {
    return duration.isPresent() ? bans.add(login, duration.get(), reason) : bans.add(login, reason);
  }
}
