package io.blipmq.server.operations;

import io.blipmq.api.Ban;
import io.blipmq.api.BlipException;
import io.blipmq.core.topic.table.BanList;
import io.blipmq.gateway.connection.auth.LoginReview;
import io.blipmq.gateway.connection.auth.Principal;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Applies the broker's bans to new logins and to open connections. Any thread. */
public final class BanEnforcer implements BanList.Enforcer {
  private final Keys keys;
  private volatile Consumer<LoginReview> banned = review -> {};

  public BanEnforcer(Keys keys) {
    this.keys = keys;
  }

  /** Sets the listener that ends the connections of a new ban. */
  public void whenBanned(Consumer<LoginReview> listener) {
    banned = listener;
  }

  @Override
  public void changed(String login, @Nullable Ban ban) {
    keys.bans().set(login, ban);
    if (ban != null && ban.holdsAt(Instant.now())) {
      banned.accept(LoginReview.banning(login));
    }
  }

  /**
   * Refuses a mistyped name, which would shut out nobody, a name that can pass to another key, and
   * the last key that may manage.
   */
  @Override
  public void check(String login) {
    if (login.startsWith(Ban.CLAIM_PREFIX)) {
      return;
    }
    Optional<Principal> found = keys.named(login, "");
    if (found.isEmpty()) {
      throw new BlipException.InvalidRequest(
          "no client can log in as "
              + login
              + "; use a name that blipmq connections shows, such as user:NAME, cert:NAME or"
              + " jwt:ISSUER#SUBJECT");
    }
    if (keys.isUnnamed(login)) {
      throw new BlipException.Conflict(
          login
              + " is only a place in auth.allowed_api_keys, so its ban would pass to another key"
              + " when that list changes; remove the key there, or name it in an [[auth.key]]"
              + " table, and restart the broker");
    }
    if (keys.isLastAdministrator(found.get())) {
      throw new BlipException.Conflict(
          login + " is the last API key that may manage the broker; add another one first");
    }
  }
}
