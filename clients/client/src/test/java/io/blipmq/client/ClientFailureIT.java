package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.ConnectionEvent;
import io.blipmq.api.Consumer;
import io.blipmq.testkit.Fault;
import io.netty.channel.EventLoop;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A client whose own code fails connects again, or ends with the cause. */
@Tag("expects:task_failed")
final class ClientFailureIT {
  private final LoopbackBroker broker = LoopbackBroker.inMemory();
  private final AtomicInteger connections = new AtomicInteger();
  private final Timing real = Timing.real();
  private volatile Runnable onReading = () -> {};

  private final BlipMQ client =
      RemoteBroker.connect(
          ConnectOptions.to("127.0.0.1:" + broker.port())
              .withListener(event ->
                  connections.addAndGet(event instanceof ConnectionEvent.Connected ? 1 : 0)),
          ClientConfig.defaults()
              .withTiming(
                  new Timing() {
                    @Override
                    public long nanoTime() {
                      onReading.run();
                      return real.nanoTime();
                    }

                    @Override
                    public Runnable after(EventLoop loop, long delayNanos, Runnable task) {
                      return real.after(loop, delayNanos, task);
                    }
                  }));

  @AfterEach
  void stop() {
    onReading = () -> {};
    client.close();
    broker.close();
  }

  private void failOnTheLoop(Fault fault, int times) throws InterruptedException {
    var left = new AtomicInteger(times);
    onReading =
        () -> {
          if (Thread.currentThread().getName().equals("blipmq-client-event-loop")
              && left.getAndDecrement() > 0) {
            fault.raise();
          }
        };
    try (BlipMQ other = broker.connect()) {
      other.publish("t", "meets the failure");
    }
  }

  @ParameterizedTest
  @EnumSource
  void aPassingFailureCostsOnlyTheConnection(Fault fault) throws InterruptedException {
    Consumer consumer = client.subscribe("t", "g");
    failOnTheLoop(fault, 1);
    await().until(() -> connections.get() == 2);
    assertThat(consumer.receive().text()).isEqualTo("meets the failure");
    client.publish("t", "later");
  }

  @ParameterizedTest
  @EnumSource
  void aLastingFailureEndsTheClientWithTheCause(Fault fault) throws InterruptedException {
    Consumer consumer = client.subscribe("t", "g");
    failOnTheLoop(fault, Integer.MAX_VALUE);
    assertThatThrownBy(
            () -> {
              while (true) {
                consumer.receive();
              }
            })
        .isInstanceOf(BlipException.Disconnected.class)
        .hasMessageContaining(Fault.TEXT);
    assertThatThrownBy(client::stats).hasMessageContaining(Fault.TEXT);
    assertThatThrownBy(() -> client.publish("t", "refused")).hasMessageContaining(Fault.TEXT);
  }
}
