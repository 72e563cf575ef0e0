package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.Broker;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.Cursor;
import io.blipmq.core.subscription.DeliverySink;
import io.blipmq.core.subscription.Subscription;
import java.lang.ref.WeakReference;
import java.security.SecureRandom;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The consumers of groups that have answered a request and still have something to be settled. Each
 * belongs to one request; it ends when all it got is settled, or has gone back because nobody did
 * so in time. So there is nothing for a client to open or to close, and nothing that a client which
 * is gone could leave behind for longer than the ack deadline. Any thread.
 */
final class LeasedConsumers {
  private final int most;
  private final Map<Long, ConsumerState> byId = new ConcurrentHashMap<>();
  private final SecureRandom random = new SecureRandom();

  /** The latest deliveries that went back to their group, the oldest first. Guarded by itself. */
  private final Map<Receipt, Overdue> overdue = new LinkedHashMap<>();

  /**
   * What a late acknowledgement needs once its consumer has ended. Keeps no deleted group alive.
   */
  record Overdue(WeakReference<Subscription> group, String topic, int partition) {}

  /** At most that many at a time. */
  LeasedConsumers(int most) {
    this.most = most;
  }

  /**
   * Refuses a request that may need another one.
   *
   * @throws BlipException.QueueFull if there are too many
   */
  void refuseIfFull() {
    if (byId.size() >= most) {
      throw new BlipException.QueueFull(
          "more than "
              + most
              + " requests have unsettled messages; acknowledge some, or raise http.max_consumers");
    }
  }

  /** A number that nobody can guess. */
  long newId() {
    return random.nextLong();
  }

  /** Keeps a consumer; whoever takes something from it calls {@link #endIfSettled}. */
  void keep(long id, ConsumerState consumer) {
    byId.put(id, consumer);
  }

  @Nullable ConsumerState find(long id) {
    return byId.get(id);
  }

  /** Ends a consumer that is kept, if it has nothing left. */
  void endIfSettled(long id, ConsumerState consumer, Broker broker) {
    if (byId.get(id) == consumer) {
      // In this order, so that nothing goes back between the two without being noted.
      boolean done = consumer.unsettled() == 0;
      noteOverdue(id, consumer);
      if (done) {
        end(id, consumer, broker);
      }
    }
  }

  /** Notes the deliveries that have gone back from a consumer since the last call. */
  void noteOverdue(long id, ConsumerState consumer) {
    consumer.showRevoked(
        new DeliverySink() {
          @Override
          public boolean accept(Cursor cursor, long offset, int attempt, QoS qos, Message message) {
            return false;
          }

          @Override
          public void revoked(Cursor cursor, long offset) {
            remember(
                new Receipt(id, cursor.id(), offset),
                new Overdue(
                    new WeakReference<>(consumer.subscription()),
                    cursor.topic(),
                    cursor.partitionIndex()));
          }
        });
  }

  private void remember(Receipt receipt, Overdue delivery) {
    synchronized (overdue) {
      overdue.put(receipt, delivery);
      if (overdue.size() > most) {
        overdue.remove(overdue.keySet().iterator().next());
      }
    }
  }

  /** The delivery of a receipt, if it has gone back to its group and is still remembered. */
  @Nullable Overdue overdue(Receipt receipt) {
    synchronized (overdue) {
      return overdue.get(receipt);
    }
  }

  /** Ends a consumer; what it has not settled goes back at once. */
  void end(long id, ConsumerState consumer, Broker broker) {
    byId.remove(id, consumer);
    broker.unsubscribe(consumer);
  }
}
