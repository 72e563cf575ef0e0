package io.blipmq.gateway.connection;

import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.IndexingReader;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps publishers in step with the subscribers that wait only for the broker. Any thread.
 *
 * <p>Accepting a message costs less than delivering it to several subscribers. So publishers can
 * outrun subscribers that read and acknowledge at once, especially from another event loop. These
 * would end up reading from the journal, which costs even more, and stay behind.
 *
 * <p>A {@link Feed} is <em>starved</em> while it has messages left in memory after a poll, and its
 * client has credit and a writable socket. If the credit then runs out, the feed stays starved
 * until its event loop has read its sockets once more, because a busy loop leaves acknowledgements
 * unread. While a topic has a starved feed, its confirmations wait for up to {@value
 * #MAX_DELAY_MILLIS} ms. The messages themselves are stored and visible as usual. A subscriber that
 * stops reading or acknowledging, or that reads from the journal, is not starved.
 *
 * <p>A feed of a wide pattern is starved on all the pattern's topics at once, through their index.
 */
final class Pacing {
  static final long MAX_DELAY_MILLIS = 10;

  /** A value is used only within the map's compute methods, which lock it. */
  private final Map<Object, Starvation> topics = new ConcurrentHashMap<>();

  private static final class Starvation {
    final Set<Publisher> waiting = new HashSet<>(0);
    int feeds;
  }

  /** Counts a starved feed of a topic, until {@link #served}. */
  void starved(Object topic) {
    topics.compute(
        topic,
        (ignored, known) -> {
          Starvation starvation = known == null ? new Starvation() : known;
          starvation.feeds++;
          return starvation;
        });
  }

  /** Stops counting a feed, and wakes the topic's publishers if it was the last one. */
  void served(Object topic) {
    topics.computeIfPresent(
        topic,
        (ignored, starvation) -> {
          if (--starvation.feeds > 0) {
            return starvation;
          }
          starvation.waiting.forEach(Publisher::wake);
          return null;
        });
  }

  /** Creates the state of a connection that writes its due answers after it reads its mailbox. */
  Publisher publisher(Mailbox mailbox, ChannelExecutor executor) {
    return new Publisher(mailbox, executor);
  }

  /** The pacing of one connection's confirmations. Used on its event loop. */
  final class Publisher extends Mailbox.Letter {
    private final Mailbox mailbox;
    private final ChannelExecutor executor;

    /** The topic that this connection last waited for. */
    private @Nullable Object awaited;

    /** The timer is never cancelled, so one timer bounds all delays that begin while it runs. */
    private boolean timerRuns;

    private boolean overdue;

    private Publisher(Mailbox mailbox, ChannelExecutor executor) {
      this.mailbox = mailbox;
      this.executor = executor;
    }

    /** Returns whether a topic's confirmations must wait. If so, the mailbox is notified later. */
    boolean holds(BrokerTopic topic) {
      if (overdue || topics.isEmpty()) {
        return false;
      }
      for (IndexingReader reader : topic.indexes()) {
        if (waitsFor(reader.index())) {
          return true;
        }
      }
      return waitsFor(topic);
    }

    private boolean waitsFor(Object topic) {
      if (!topics.containsKey(topic)) {
        return false;
      }
      if (!topic.equals(awaited)) {
        stopWaiting();
        awaited = topic;
      }
      if (!setWaiting(topic, true)) {
        return false;
      }
      if (!timerRuns) {
        timerRuns = true;
        var ignored = executor.schedule(this::expire, MAX_DELAY_MILLIS, TimeUnit.MILLISECONDS);
      }
      return true;
    }

    /** Called after the connection has written all answers that may be written now. */
    void written() {
      overdue = false;
    }

    private void expire() {
      timerRuns = false;
      overdue = true;
      stopWaiting();
      wake();
    }

    private void stopWaiting() {
      if (awaited != null) {
        setWaiting(awaited, false);
        awaited = null;
      }
    }

    /** Returns false if the topic has no starved feed. */
    private boolean setWaiting(Object topic, boolean waits) {
      Starvation found =
          topics.computeIfPresent(
              topic,
              (ignored, starvation) -> {
                if (waits) {
                  starvation.waiting.add(this);
                } else {
                  starvation.waiting.remove(this);
                }
                return starvation;
              });
      return found != null;
    }

    private void wake() {
      mailbox.postOnce(this);
    }

    @Override
    protected void read() {}
  }
}
