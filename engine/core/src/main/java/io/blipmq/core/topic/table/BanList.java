package io.blipmq.core.topic.table;

import io.blipmq.api.Ban;
import io.blipmq.api.Message;
import io.blipmq.core.port.MessageLog;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores the bans, and tells their {@link Enforcer} of each change. Any thread.
 *
 * <p>An entry's key is the login, its payload the reason, and its creation time the start. It has
 * the header {@code version}, which is 1, and {@code until} in milliseconds since 1970 if it ends.
 */
public final class BanList {
  public static final String TABLE = "bans";

  private static final String VERSION = "version";
  private static final String UNTIL = "until";

  /** So many bans need no free memory, because the client to be banned may have filled it. */
  private static final int RESERVED = 1_000;

  /** The part of a server that knows the logins. Called under the list's lock; must not block. */
  @FunctionalInterface
  public interface Enforcer {
    /** Reports a login's new ban, or null if it has none any more. */
    void changed(String login, @Nullable Ban ban);

    /** Throws a {@link io.blipmq.api.BlipException} if a login cannot be banned. */
    default void check(String login) {}
  }

  private final Table table;

  // Guarded by this.

  private Enforcer enforcer = (login, ban) -> {};

  /** No ban ends before this time. */
  private Instant nextEnd = Instant.MIN;

  BanList(Table table) {
    this.table = table;
  }

  /** Reads an entry. One of an unknown version holds for good. */
  public static Ban decode(String login, Message entry) {
    boolean known = "1".equals(entry.headers().getOrNull(VERSION));
    Optional<Instant> until =
        entry.headers().get(UNTIL).filter(_ -> known).map(Long::valueOf).map(Instant::ofEpochMilli);
    return new Ban(login, entry.created(), until, known ? entry.text() : "");
  }

  private static Message encode(Ban ban) {
    Message.Builder entry =
        Message.builder(ban.reason())
            .createdMillis(ban.since().toEpochMilli())
            .header(VERSION, "1");
    ban.until().ifPresent(until -> entry.header(UNTIL, Long.toString(until.toEpochMilli())));
    return entry.build();
  }

  /** Sets the enforcer, and reports every stored ban to it. */
  public synchronized void enforceWith(Enforcer next) {
    enforcer = next;
    after("").forEach(ban -> next.changed(ban.login(), ban));
  }

  /** Returns a login's ban, which may have ended. */
  public Optional<Ban> find(String login) {
    return Optional.ofNullable(table.get(login)).map(entry -> decode(login, entry));
  }

  /** Returns the bans after a login, in order. Some may have ended. */
  public Stream<Ban> after(String login) {
    return table.entries().tailMap(login, false).entrySet().stream()
        .map(entry -> decode(entry.getKey(), entry.getValue()));
  }

  /** Adds or replaces a ban, which holds at once. Throws if the enforcer refuses it. */
  public synchronized void put(Ban ban, MessageLog.AppendListener stored) {
    enforcer.check(ban.login());
    if (table.entries().size() < RESERVED) {
      table.putBack(ban.login(), encode(ban), stored);
    } else {
      table.put(ban.login(), encode(ban), stored);
    }
    added(ban);
  }

  private void added(Ban ban) {
    nextEnd = ban.until().filter(nextEnd::isAfter).orElse(nextEnd);
    enforcer.changed(ban.login(), ban);
  }

  /** Removes a login's ban, if it has one. */
  public synchronized void remove(String login, MessageLog.AppendListener stored) {
    table.remove(login, stored);
    enforcer.changed(login, null);
  }

  /** Undoes a change that the log has refused, unless another change has followed it. */
  public synchronized void undo(String login, Optional<Ban> before, Optional<Ban> refused) {
    if (!find(login).equals(refused)) {
      return;
    }
    if (before.isPresent()) {
      table.putBack(login, encode(before.get()), Table.NOBODY);
      added(before.get());
    } else {
      remove(login, Table.NOBODY);
    }
  }

  /** Removes the bans that have ended. */
  public synchronized void sweep(Instant now) {
    if (!now.isBefore(nextEnd)) {
      Predicate<Ban> ended = ban -> !ban.holdsAt(now);
      after("").filter(ended).toList().forEach(ban -> remove(ban.login(), Table.NOBODY));
      nextEnd =
          after("")
              .flatMap(ban -> ban.until().stream())
              .min(Instant::compareTo)
              .orElse(Instant.MAX);
    }
  }
}
