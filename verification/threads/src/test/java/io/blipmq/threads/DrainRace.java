package io.blipmq.threads;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.DeliveryListener;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** Drains a filtered pattern, and then again while another thread closes the broker or client. */
final class DrainRace {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int ROUNDS = 3;

  private DrainRace() {}

  static void run(Site site, long seed) throws InterruptedException {
    var random = new SplittableRandom(~seed);
    BlipMQ broker = random.nextInt(3) == 0 ? site.remote() : site.embedded();
    QoS qos = random.nextBoolean() ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE;
    var options = random.nextBoolean() ? SubscribeOptions.group("g") : SubscribeOptions.unnamed();
    Consumer consumer = broker.subscribe("race/#", options.withFilter("key == 'wanted'"));
    var handled = new AtomicInteger();
    long callNanos = random.nextInt(2) * 1_000_000L;
    DeliveryListener handler =
        _ -> {
          LockSupport.parkNanos(callNanos);
          handled.incrementAndGet();
        };
    Listening listening =
        random.nextBoolean() ? consumer.onMessage(handler) : consumer.listen(handler);
    Thread closing = Thread.ofPlatform().unstarted(broker::close);
    for (int round = 1; round <= ROUNDS; round++) {
      for (int i = 0; i < 4; i++) {
        Message message =
            Message.builder("m").key(i % 2 == 0 ? "wanted" : "other").qos(qos).build();
        site.embedded().publish("race/" + random.nextInt(2), message);
      }
      if (round == ROUNDS) {
        closing.start();
      }
      long beganNanos = System.nanoTime();
      boolean drained = listening.drain(TIMEOUT);
      boolean timedOut = System.nanoTime() - beganNanos >= TIMEOUT.toNanos();
      if (drained ? handled.get() != 2 * round : (round < ROUNDS || timedOut)) {
        throw new AssertionError(
            "drain %d returned %s after %s calls".formatted(round, drained, handled));
      }
    }
    closing.join();
    listening.ended().join();
  }
}
