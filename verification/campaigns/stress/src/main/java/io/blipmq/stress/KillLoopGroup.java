package io.blipmq.stress;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.testkit.Got;
import io.blipmq.testkit.GroupPromises;
import io.blipmq.testkit.Receiver;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** A group of the kill loop; each consumer runs in a thread of its own. */
final class KillLoopGroup {
  /** The group that reads all dead letters. */
  static final String UNDERTAKER = "undertaker";

  private static final Duration A_MOMENT = Duration.ofMillis(100);

  private final KillLoopLoad load;
  private final String pattern;
  private final String name;
  private final GroupPromises owed;
  private final boolean undertaker;
  private final AtomicLong delivered = new AtomicLong();
  private final AtomicLong recorded = new AtomicLong();

  KillLoopGroup(KillLoopLoad load, String pattern, String name) {
    this.load = load;
    this.pattern = pattern;
    this.name = name;
    undertaker = name.equals(UNDERTAKER);
    owed = load.promises().opened(pattern, name);
  }

  /** Returns how many consumers the group should have. */
  int members() {
    return undertaker ? 1 : 2;
  }

  private SubscribeOptions options() {
    return SubscribeOptions.group(name)
        .from(new StartPosition.Earliest())
        .withMaxRetries(1_000_000)
        .withRetryBackoff(Duration.ofMillis(20));
  }

  /** Creates the subscription. */
  void make(BlipMQ client) {
    client.subscribe(pattern, options().withPrefetch(1)).close();
  }

  /** Takes messages and settles them in all ways, until the broker is gone. */
  void consume(BlipMQ client, Random random) {
    try {
      while (load.alive()) {
        Receiver receiver = owed.joined();
        SubscribeOptions options = options().withPrefetch(1 + random.nextInt(100));
        try (Consumer consumer = client.subscribe(pattern, options)) {
          int turns = 20 + random.nextInt(200);
          for (int i = 0; i < turns && load.alive(); i++) {
            List<Delivery> batch = consumer.receiveBatch(20, A_MOMENT);
            // Report all deliveries first: a retry hands the later ones of its key to another
            // consumer.
            batch.forEach(one -> got(receiver, one));
            batch.forEach(one -> settle(receiver, consumer, one, random.nextInt(100)));
          }
          receiver.left();
        }
      }
    } catch (BlipException e) {
      load.expectDeath(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void got(Receiver receiver, Delivery one) {
    delivered.incrementAndGet();
    Got got = new Got(one.topic(), one.partition(), one.offset(), one.attempt(), one.text());
    if (undertaker) {
      one.headers().get("blip-dead-topic").ifPresent(topic -> dead(one, got.number(), topic));
    } else {
      receiver.got(got, System.currentTimeMillis());
    }
  }

  private void dead(Delivery letter, int number, String topic) {
    String group = letter.headers().get("blip-dead-subscription").orElse("");
    for (KillLoopGroup one : load.groups()) {
      boolean reads = one.pattern.equals(topic) || TopicName.matches(one.pattern, topic);
      if (one.name.equals(group) && reads) {
        one.owed.deadLetterSeen(number);
      }
    }
  }

  private void settle(Receiver receiver, Consumer consumer, Delivery one, int dice) {
    int number = new Got("", 0, 0, 0, one.text()).number();
    if (undertaker || dice >= 14) {
      var _ = accept(receiver, consumer, one, number);
    } else if (dice < 5) {
      receiver.returnedOverWire(number);
      var _ = consumer.settle(Settlement.Retry.now(List.of(one)));
    } else if (dice < 9) {
      receiver.returnedOverWire(number);
      var _ = consumer.settle(Settlement.Retry.after(List.of(one), Duration.ofMillis(dice * 10L)));
    } else if (dice < 10) {
      reject(receiver, consumer, one, number);
    }
  }

  private static void reject(Receiver receiver, Consumer consumer, Delivery one, int number) {
    receiver.asks(number);
    var _ =
        consumer
            .settle(new Settlement.Reject(List.of(one)))
            .whenComplete((_, error) -> {
              if (error == null) {
                receiver.rejected(number);
              }
            });
  }

  private CompletableFuture<Void> accept(
      Receiver receiver, Consumer consumer, Delivery one, int number) {
    if (!undertaker) {
      receiver.asks(number);
    }
    return consumer
        .settle(new Settlement.Accept(List.of(one)))
        .whenComplete((_, error) -> {
          if (error == null && !undertaker) {
            recorded.incrementAndGet();
            receiver.recorded(number);
          }
        });
  }

  /** Receives and acknowledges messages until none has come for a while and none is expected. */
  void drain(BlipMQ client, Duration quiet) {
    Receiver receiver = owed.joined();
    try (Consumer consumer = client.subscribe(pattern, options().withPrefetch(2_000))) {
      List<Delivery> some = consumer.receiveBatch(1_000, quiet.multipliedBy(2));
      while (load.expectsMoreAfter(some)) {
        for (Delivery one : some) {
          got(receiver, one);
          var _ = accept(receiver, consumer, one, new Got("", 0, 0, 0, one.text()).number());
        }
        some = consumer.receiveBatch(1_000, quiet);
      }
      receiver.left();
    } catch (BlipException e) {
      load.expectDeath(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  long delivered() {
    return delivered.get();
  }

  long recorded() {
    return recorded.get();
  }
}
