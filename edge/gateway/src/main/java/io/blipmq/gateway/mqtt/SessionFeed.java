package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.subscription.Cursor;
import io.blipmq.gateway.connection.Feed;
import io.blipmq.gateway.connection.FeedScheduler;
import io.netty.buffer.ByteBuf;
import io.netty.util.collection.IntObjectHashMap;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An engine consumer of a session: of its set of filters, or of a group. On the connection's event
 * loop.
 */
final class SessionFeed extends Feed {
  private static final int FEWEST_ROUTES = 4;

  /** Topics come and go, so the routes are forgotten when there are so many. */
  private static final int MAX_ROUTES = 4_096;

  private final DeliveryFlow flow;

  /** The group's subscription; null for the set of filters. */
  private @Nullable GrantedSubscription shared;

  private @Nullable IntObjectHashMap<Route> routes;

  /** What is to be settled once a poll is over: cursor, from, to. */
  private final List<long[]> settled = new ArrayList<>(0);

  /** What has been taken back from it, until that has been seen to. */
  private final Set<InFlight.Place> revoked = new HashSet<>(0);

  SessionFeed(DeliveryFlow flow, FeedScheduler scheduler, @Nullable GrantedSubscription shared) {
    super(scheduler);
    this.flow = flow;
    this.shared = shared;
  }

  @Nullable GrantedSubscription shared() {
    return shared;
  }

  /** Its options have changed, or those of a filter of the set. */
  void changed(@Nullable GrantedSubscription granted) {
    shared = granted;
    routes = null;
  }

  @Override
  protected boolean write(
      ByteBuf out, Cursor cursor, long offset, int attempt, QoS qos, Message message) {
    letGo();
    return flow.write(this, cursor, offset, qos == QoS.AT_MOST_ONCE, message);
  }

  @Override
  protected void polled() {
    letGo();
    settleNow();
  }

  @Override
  protected void ended(BlipException reason) {
    // The session keeps its subscription, which has nothing more to deliver.
  }

  @Override
  public void revoked(Cursor cursor, long offset) {
    revoked.add(InFlight.Place.of(cursor, offset));
  }

  /** Before anything that was delivered since: it may be the same again. */
  private void letGo() {
    if (!revoked.isEmpty()) {
      flow.acknowledgements().revoked(this, revoked);
      revoked.clear();
    }
  }

  Route route(Cursor cursor) {
    IntObjectHashMap<Route> known = routes;
    if (known == null || known.size() > MAX_ROUTES) {
      known = new IntObjectHashMap<>(FEWEST_ROUTES);
      routes = known;
    }
    Route route = known.get(cursor.id());
    if (route == null) {
      route = flow.route(cursor.topic(), shared);
      known.put(cursor.id(), route);
    }
    return route;
  }

  /** Settles a delivery as soon as the poll is over. */
  void settle(Cursor cursor, long offset) {
    int last = settled.size() - 1;
    if (last >= 0) {
      long[] range = settled.get(last);
      if (range[0] == cursor.id() && range[2] + 1 == offset) {
        range[2] = offset;
        return;
      }
    }
    settled.add(new long[] {cursor.id(), offset, offset});
  }

  private void settleNow() {
    if (!settled.isEmpty()) {
      for (long[] range : settled) {
        consumer().accept((int) range[0], range[1], range[2]);
      }
      settled.clear();
    }
    flow.acknowledgements().settled();
  }
}
