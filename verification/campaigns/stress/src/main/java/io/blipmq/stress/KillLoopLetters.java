package io.blipmq.stress;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A group of the kill loop that rejects every message, while a client keeps resending its dead
 * letters. At the end it accepts messages, and must get every one that was confirmed.
 */
final class KillLoopLetters {
  private static final String TOPIC = "letters";
  private static final SubscribeOptions GROUP =
      SubscribeOptions.group("refusers").from(new StartPosition.Earliest());
  private static final int MOST_OPEN = 100;
  private static final Duration A_MOMENT = Duration.ofMillis(100);

  private final KillLoopLoad load;

  /** The messages that were confirmed and have not been accepted yet. */
  private final Set<Integer> open = ConcurrentHashMap.newKeySet();

  private final AtomicLong resent = new AtomicLong();
  private int last;

  KillLoopLetters(KillLoopLoad load) {
    this.load = load;
  }

  void make(BlipMQ client) {
    client.topics().create(TOPIC, TopicOptions.defaults());
    client.subscribe(TOPIC, GROUP).close();
  }

  /** Publishes, rejects and resends messages, until the broker is gone. */
  void run(BlipMQ client) {
    try (Consumer consumer = client.subscribe(TOPIC, GROUP)) {
      while (load.alive()) {
        if (open.size() < MOST_OPEN) {
          load.unlessFull(() -> publish(client));
        }
        for (Delivery one : consumer.receiveBatch(MOST_OPEN, A_MOMENT)) {
          load.unlessFull(() -> settle(client, consumer, new Settlement.Reject(List.of(one))));
        }
        load.unlessFull(() -> sendBack(client));
      }
    } catch (BlipException | CompletionException e) {
      load.expectDeath(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void publish(BlipMQ client) {
    int number = last++;
    client.topic(TOPIC).publishAsync(Message.of(Integer.toString(number))).join();
    open.add(number);
  }

  private static void settle(BlipMQ client, Consumer consumer, Settlement settlement) {
    try {
      consumer.settle(settlement).join();
    } catch (CompletionException e) {
      // "Not in flight" is correct after a lost connection, in which case this call throws instead.
      var _ = client.topics().list();
      throw e;
    }
  }

  private void sendBack(BlipMQ client) {
    try {
      resent.addAndGet(client.topics().resendDeadLetters(TOPIC, GROUP.group().orElseThrow()));
    } catch (BlipException.TopicNotFound e) {
      // Nothing has been rejected yet.
    }
  }

  /** Accepts all remaining messages. */
  void drain(BlipMQ client, Duration quiet) {
    try (Consumer consumer = client.subscribe(TOPIC, GROUP)) {
      List<Delivery> some;
      do {
        load.unlessFull(() -> sendBack(client));
        some = consumer.receiveBatch(MOST_OPEN, quiet);
        for (Delivery one : some) {
          open.remove(Integer.valueOf(one.text()));
          settle(client, consumer, new Settlement.Accept(List.of(one)));
        }
      } while (load.expectsMoreAfter(some));
    } catch (BlipException | CompletionException e) {
      load.expectDeath(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  void checkNothingOwed() {
    if (!open.isEmpty()) {
      throw new AssertionError("confirmed, rejected, sent back, and lost: " + open);
    }
  }

  long resent() {
    return resent.get();
  }
}
