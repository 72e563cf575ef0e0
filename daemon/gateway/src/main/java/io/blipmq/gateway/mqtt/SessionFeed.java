package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.gateway.connection.Feed;
import io.blipmq.gateway.connection.FeedScheduler;
import io.netty.buffer.ByteBuf;
import io.netty.util.collection.IntObjectHashMap;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A session's consumer in the engine, for its own filters or for one group. Used on the
 * connection's event loop.
 */
final class SessionFeed extends Feed {
  private static final int FEWEST_ROUTES = 4;

  /** The cache of routes is cleared at this size. */
  private static final int MAX_ROUTES = 4_096;

  private static final int MIN_SWEEP_SIZE = 64;
  private static final long[] NO_RANGES = {};

  private final DeliveryFlow flow;

  /** The group's subscription; null for the set of filters. */
  private @Nullable GrantedSubscription shared;

  private @Nullable IntObjectHashMap<Route> routes;

  /** At this size, the routes of deleted topics are removed. */
  private int sweepAtSize = MIN_SWEEP_SIZE;

  /** The ranges to settle after the current poll or read, each as cursor, from and to. */
  private long[] settled = NO_RANGES;

  private int settledLength;

  /** The deliveries that the engine has revoked, until they have been processed. */
  private final Set<InFlight.Place> revoked = new HashSet<>(0);

  SessionFeed(DeliveryFlow flow, FeedScheduler scheduler, @Nullable GrantedSubscription shared) {
    super(scheduler);
    this.flow = flow;
    this.shared = shared;
  }

  @Nullable GrantedSubscription shared() {
    return shared;
  }

  /** Called when the options of its subscription, or of one of its filters, have changed. */
  void changed(@Nullable GrantedSubscription granted) {
    shared = granted;
    routes = null;
  }

  @Override
  protected boolean write(
      ByteBuf out, DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
    letGo();
    return flow.write(this, cursor, offset, qos == QoS.AT_MOST_ONCE, message);
  }

  @Override
  protected void polled() {
    letGo();
    settleNow();
    flow.acknowledgements().settled();
    IntObjectHashMap<Route> known = routes;
    if (known != null && known.size() >= sweepAtSize) {
      Set<Integer> live = new HashSet<>(known.keySet());
      consumer().removeGoneCursors(live);
      var kept = new IntObjectHashMap<Route>(FEWEST_ROUTES);
      live.forEach(cursor -> kept.put(cursor, known.get(cursor)));
      routes = kept;
      sweepAtSize = MIN_SWEEP_SIZE + 2 * kept.size();
    }
  }

  @Override
  protected void ended(BlipException reason) {
    // The session keeps its subscription, which has nothing more to deliver.
  }

  @Override
  public void revoked(Cursor cursor, long offset) {
    revoked.add(InFlight.Place.of(cursor, offset));
  }

  /** Processes revocations. This must precede later deliveries, which may be the same messages. */
  private void letGo() {
    if (!revoked.isEmpty()) {
      flow.acknowledgements().revoked(this, revoked);
      revoked.clear();
    }
  }

  Route route(DeliverySource cursor, Message message) {
    String name = message.nameOrNull();
    if (name != null) {
      return shared == null ? flow.wideRoute(name, false) : flow.route(name, shared);
    }
    if (shared == null && cursor.id() >= DeliverySource.FIRST_SHARED_ID) {
      return flow.wideRoute(cursor.topic(), cursor.subscriptions() > 1);
    }
    IntObjectHashMap<Route> known = routes;
    if (known == null || known.size() > MAX_ROUTES) {
      known = new IntObjectHashMap<>(FEWEST_ROUTES);
      routes = known;
      sweepAtSize = MIN_SWEEP_SIZE;
    }
    Route route = known.get(cursor.id());
    if (route == null) {
      route = flow.route(cursor.topic(), shared);
      known.put(cursor.id(), route);
    }
    return route;
  }

  /** Settles a delivery with the next {@link #settleNow}, which follows each poll. */
  void settle(int cursor, long offset) {
    int end = settledLength;
    if (end > 0 && settled[end - 3] == cursor && settled[end - 1] + 1 == offset) {
      settled[end - 1] = offset;
      return;
    }
    if (end == settled.length) {
      settled = Arrays.copyOf(settled, Math.max(3, 4 * end));
    }
    settled[end] = cursor;
    settled[end + 1] = offset;
    settled[end + 2] = offset;
    settledLength = end + 3;
  }

  void settleNow() {
    if (settledLength > 0) {
      long[] ranges = settled;
      int length = settledLength;
      settled = NO_RANGES;
      settledLength = 0;
      consumer().accept(ranges, length);
    }
  }
}
