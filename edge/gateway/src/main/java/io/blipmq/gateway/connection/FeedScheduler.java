package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Delivers to one connection: its feeds that may have something are polled in turn, each into the
 * outbound buffer. Once that is full enough, or the flush interval is over, it is written. When the
 * socket takes no more, polling stops until it does; a client that does not read thus holds the
 * socket's buffer and what was written last, no more. A feed whose client takes no more is left out
 * until {@link #unblock}. On the connection's event loop.
 */
public final class FeedScheduler {
  /** Writes before other connections of the event loop get their turn. */
  private static final int MOST_WRITES = 16;

  private final GatewayServices services;
  private final OutboundBuffer outbound;
  private final Mailbox mailbox;
  private final long flushIntervalNanos;
  private final Set<Feed> subscribed = new HashSet<>(0);
  private final ArrayDeque<Feed> active = new ArrayDeque<>(1);
  private final List<Feed> blocked = new ArrayList<>(0);
  private BooleanSupplier priorityWork = () -> false;

  /** Whether feeds are being polled: a write among them may report that the socket takes more. */
  private boolean delivering;

  /** Posted to go on after other connections' work. */
  private final Mailbox.Letter next =
      new Mailbox.Letter() {
        @Override
        protected void read() {}
      };

  /** Whoever reads the mailbox calls {@link #deliver} afterwards, and flushes. */
  FeedScheduler(GatewayServices services, OutboundBuffer outbound, Mailbox mailbox) {
    this.services = services;
    this.outbound = outbound;
    this.mailbox = mailbox;
    this.flushIntervalNanos = services.limits().flushInterval().toNanos();
  }

  /**
   * Sets work that goes before any feed.
   *
   * @param work writes a part of it; false if there is nothing that the client takes now
   */
  public void writeFirst(BooleanSupplier work) {
    priorityWork = work;
  }

  /** Keeps a feed until it is removed, at the latest by {@link #removeAll}. */
  void add(Feed feed) {
    subscribed.add(feed);
  }

  /** Returns how many feeds have been added and not removed. Any thread, for a rough figure. */
  public int size() {
    return subscribed.size();
  }

  void removeAll() {
    List.copyOf(subscribed).forEach(this::remove);
  }

  Mailbox mailbox() {
    return mailbox;
  }

  OutboundBuffer outbound() {
    return outbound;
  }

  /** There may be something for a feed; it is polled once all mail is read. */
  void activate(Feed feed) {
    if (!feed.active && feed.started) {
      feed.active = true;
      active.addLast(feed);
    }
  }

  /** The client takes more again. */
  public void unblock() {
    blocked.forEach(this::activate);
    blocked.clear();
  }

  /** Polls a feed no more, and ends its consumer. */
  public void remove(Feed feed) {
    feed.started = false;
    if (feed.active) {
      feed.active = false;
      active.remove(feed);
    }
    blocked.remove(feed);
    subscribed.remove(feed);
    services.broker().unsubscribe(feed.consumer());
  }

  /** Writes what a feed still has, as far as the socket takes it. */
  public void finish(Feed feed) {
    while (outbound.writable() && feed.poll() == Feed.Polled.MORE) {
      outbound.flush();
    }
  }

  /**
   * Polls as long as there is something and the socket takes it. What is gathered at the end is the
   * caller's to flush, with its answers.
   */
  public void deliver() {
    if (delivering) {
      return;
    }
    delivering = true;
    try {
      deliverWhileWritable();
    } finally {
      delivering = false;
    }
  }

  private void deliverWhileWritable() {
    long gatheredSince = active.isEmpty() ? 0 : System.nanoTime();
    int writes = 0;
    while (outbound.writable() && (priorityWork.getAsBoolean() || pollNext())) {
      if (outbound.isFull()
          || (!active.isEmpty() && System.nanoTime() - gatheredSince >= flushIntervalNanos)) {
        outbound.flush();
        gatheredSince = System.nanoTime();
        if (++writes == MOST_WRITES) {
          mailbox.postOnce(next);
          return;
        }
      }
    }
  }

  /** Polls the next feed; false if there is none. */
  private boolean pollNext() {
    Feed feed = active.pollFirst();
    if (feed == null) {
      return false;
    }
    Feed.Polled polled = feed.poll();
    feed.active = polled == Feed.Polled.MORE;
    switch (polled) {
      case WAITS -> {}
      case MORE -> active.addLast(feed);
      case BLOCKED -> {
        if (!blocked.contains(feed)) {
          blocked.add(feed);
        }
      }
      case ENDED -> end(feed);
    }
    return true;
  }

  private static void end(Feed feed) {
    feed.ended(
        feed.consumer().ended().orElse(new BlipException.Closed("this consumer has been closed")));
  }
}
