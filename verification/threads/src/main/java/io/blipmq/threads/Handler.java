package io.blipmq.threads;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.DeliveryListener;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.threads.Program.Way;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/** The application's code for one message. Thread-safe. */
final class Handler implements DeliveryListener {
  private static final int POISON = 1;

  private final Program program;
  private final Ledger ledger;
  private final Scope scope;
  private final BlipMQ broker;
  private final String sideTopic;
  private final Scope.Task callReader;
  private final AtomicInteger published = new AtomicInteger();

  Handler(
      Program program,
      Ledger ledger,
      Scope scope,
      BlipMQ broker,
      String sideTopic,
      Scope.Task callReader) {
    this.program = program;
    this.ledger = ledger;
    this.scope = scope;
    this.broker = broker;
    this.sideTopic = sideTopic;
    this.callReader = callReader;
  }

  /** Returns how many of the handler's own publishes have returned normally. */
  int published() {
    return published.get();
  }

  @Override
  public void handle(Delivery delivery) throws InterruptedException {
    int number = Integer.parseInt(delivery.text().strip());
    boolean first = ledger.began(number, delivery);
    boolean returned = false;
    try {
      if (delivery.headers().getOrNull(Requester.RESPONSE_TOPIC) != null) {
        var ignored = broker.reply(delivery, Message.of(Integer.toString(number)));
      }
      behave(number, first && (number % 64 == 0 || number % 64 == 3));
      returned = true;
    } finally {
      ledger.ended(number, delivery, returned);
    }
  }

  private void behave(int number, boolean chosen) throws InterruptedException {
    switch (program.behavior()) {
      case RETURNS -> {}
      case THROWS -> {
        if (chosen || (number == POISON && program.hasPoison())) {
          throw new IntendedFailure();
        }
      }
      case BLOCKS -> {
        if (chosen) {
          callBlocking(this::receiveNothing);
        }
      }
      case INTERRUPTS -> {
        if (chosen && number % 2 == 1) {
          throw IntendedFailure.interruption();
        } else if (chosen) {
          Thread.currentThread().interrupt();
        }
      }
      case PUBLISHES ->
          callBlocking(() -> {
            broker.publish(sideTopic, "bill");
            published.incrementAndGet();
          });
      case DRAINS, CLOSES_READER, CLOSES_CONSUMER, UNSUBSCRIBES -> scope.guard(callReader);
    }
  }

  private void receiveNothing() throws InterruptedException {
    try (Consumer silent = broker.subscribe(sideTopic)) {
      scope.check(
          silent.receive(Duration.ofMillis(1)).isEmpty(), "a message from nowhere", sideTopic);
    }
  }

  /** A callback may run on the library's own thread, where a blocking call refuses to wait. */
  private void callBlocking(Scope.Task call) {
    scope.guard(() -> {
      try {
        call.run();
      } catch (IllegalStateException refusal) {
        if (!program.uses(Way.CALLBACK)) {
          throw refusal;
        }
      }
    });
  }
}
