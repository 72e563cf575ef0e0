package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Delivery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.ConnectionClaims;
import io.blipmq.api.internal.RetainedSource;
import io.blipmq.connectors.group.ConnectorGroups;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Prepares the groups of the {@code in} patterns on a remote BlipMQ, and fetches the retained
 * messages that predate them. Any thread.
 */
final class RemoteGroups {
  /** The notes of the copies of retained messages; the rest of a name is a pattern. */
  static final String FETCHED_NOTE = "fetched ";

  /** Holds the time of the first start in milliseconds, until the group exists. Version 1. */
  private static final String SINCE_NOTE = "since-1 ";

  /** Marks a new group that may still stand before the time of the first start. Version 1. */
  private static final String CREATING_NOTE = "creating-1 ";

  /** Holds the random text that identifies the bridge's connections. Version 1. */
  private static final String TOKEN_NOTE = "token-1";

  /** Holds the remote broker's id at the last connection. Version 1. */
  private static final String BROKER_NOTE = "broker-1";

  /** A clock that shows an earlier time has never been set. */
  private static final Instant PLAUSIBLE = Instant.parse("2025-01-01T00:00:00Z");

  /** A first connection within this time counts as immediate, and does not rely on the clocks. */
  private static final Duration PROMPT = Duration.ofSeconds(1);

  private final List<String> patterns;
  private final SubscribeOptions group;
  private final BridgeState state;
  private final Warnings warnings;
  private final Map<String, GroupRecovery> recoveries = new HashMap<>();
  private volatile boolean late;
  private volatile long startedNanos;

  RemoteGroups(
      List<String> patterns, SubscribeOptions group, BridgeState state, Warnings warnings) {
    this.patterns = patterns;
    this.group = group.withPrefetch(0);
    this.state = state;
    this.warnings = warnings;
    patterns.forEach(one -> recoveries.put(one, new GroupRecovery(one, group, state, warnings)));
  }

  /** Records the time for each pattern that is new. */
  void started() {
    startedNanos = System.nanoTime();
    state.names(GroupRecovery.RECEIVED_NOTE).stream()
        .filter(former -> !patterns.contains(former))
        .forEach(former -> state.remove(GroupRecovery.RECEIVED_NOTE + former));
    store();
    for (String pattern : patterns) {
      if (!state.get(SINCE_NOTE + pattern).isEmpty()) {
        late = true;
      } else if (state.get(FETCHED_NOTE + pattern).isEmpty()) {
        state.put(SINCE_NOTE + pattern, Long.toString(System.currentTimeMillis()));
      }
    }
  }

  /** Notes that the remote broker is out of reach. */
  void unreachable() {
    late = true;
  }

  /**
   * Has the broker end the bridge's earlier connection, whose consumers may still hold messages.
   */
  void claim(BlipMQ remote) {
    if (!patterns.isEmpty() && remote instanceof ConnectionClaims claims) {
      if (state.get(TOKEN_NOTE).isEmpty()) {
        state.put(TOKEN_NOTE, UUID.randomUUID().toString());
      }
      claims.claim(state.get(TOKEN_NOTE));
    }
  }

  /** Stops a bridge with a copy of this one's journal from ending this one's connections. */
  void claimWithNewToken(BlipMQ remote) {
    state.remove(TOKEN_NOTE);
    claim(remote);
  }

  /** See {@link GroupRecovery#admit}. */
  boolean admit(String pattern, Delivery delivery) {
    return Objects.requireNonNull(recoveries.get(pattern)).admit(delivery);
  }

  /** Stores how far the groups have been received. */
  void store() {
    recoveries.values().forEach(GroupRecovery::store);
  }

  /** Reports lost groups and a replaced broker, and creates the groups on such a broker. */
  void recover(BlipMQ remote) {
    recover(remote, ConnectionLoop.client(remote).brokerId());
  }

  void recover(BlipMQ remote, String id) {
    String before = state.get(BROKER_NOTE);
    boolean replaced = !before.isEmpty() && !id.equals(before);
    recoveries.values().forEach(recovery -> recovery.check(remote, replaced));
    if (replaced && patterns.isEmpty()) {
      warnings.raise(
          "broker-replaced",
          "The other broker was replaced, or has restarted without a journal, so it lacks the"
              + " messages and retained values that the bridge sent before. Publish the current"
              + " values again.",
          Duration.ofDays(1));
    }
    // This comes last, so that the next connection finishes an interrupted recovery.
    if (!id.equals(before)) {
      state.put(BROKER_NOTE, id);
    }
  }

  /**
   * Creates the groups of new patterns. If the bridge could not connect at once, they start in the
   * topics' history, at the time of the first start.
   */
  void create(BlipMQ remote) {
    for (String pattern : patterns) {
      String note = state.get(SINCE_NOTE + pattern);
      if (!note.isEmpty()) {
        Instant since = Instant.ofEpochMilli(state.corrected(Long.parseLong(note)));
        boolean missed = late || System.nanoTime() - startedNanos > PROMPT.toNanos();
        boolean fetches = missed && since.isAfter(PLAUSIBLE);
        if (!fetches || !createByOffsets(remote, pattern, since)) {
          SubscribeOptions options = fetches ? group.from(new StartPosition.Time(since)) : group;
          ConnectorGroups.join(remote, pattern, options, GroupSettings.unchanged()).close();
        }
        state.put(SINCE_NOTE + pattern, "");
        state.remove(CREATING_NOTE + pattern);
      }
    }
  }

  /** Returns false if the group may have a backlog already, or the broker gives no positions. */
  private boolean createByOffsets(BlipMQ remote, String pattern, Instant since) {
    GroupRecovery recovery = Objects.requireNonNull(recoveries.get(pattern));
    if (state.get(CREATING_NOTE + pattern).isEmpty() && !recovery.isMissing(remote)) {
      return false;
    }
    state.put(CREATING_NOTE + pattern, "1");
    try {
      if (recovery.createAt(remote, since) && late) {
        warnings.log(
            "subscribed-late",
            "The bridge could not connect at its first start, so it fetches the stored messages"
                + " that were created since "
                + since
                + ". If a publisher's clock is behind, publish its messages of that time again.");
      }
      return true;
    } catch (BlipException.InvalidRequest | BlipException.NotPermitted | BlipException.TooLarge e) {
      return false;
    }
  }

  /**
   * Fetches the retained messages that predate the bridge, once. The groups are created before the
   * copy and consumed after it, so no change is missed. The copy leaves a topic to its group if a
   * retained message waits there, so that no value arrives ahead of older messages.
   */
  void fetchRetained(
      BlipMQ remote, RetainedCopy copy, Predicate<String> localWins, Runnable longCopy) {
    if (state.isKept()) {
      for (String pattern : patterns) {
        copy.all(
            FETCHED_NOTE + pattern,
            after -> page(remote, pattern, after),
            (topic, value) -> value.size() > 0 && !localWins.test(topic),
            longCopy);
      }
    }
  }

  @SuppressWarnings("unchecked") // a broker retains messages
  private List<Map.Entry<String, Message>> page(BlipMQ remote, String pattern, String after) {
    return remote.admin() instanceof RetainedSource<?> source
        ? ((RetainedSource<Message>) source)
            .retainedBefore(group.group().orElseThrow(), pattern, after, RetainedCopy.PAGE)
        : List.of();
  }
}
