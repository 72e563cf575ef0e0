package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class CarriedDeliveriesTest {
  @Test
  void resendsARequestWhoseFailureIsNoticedOnlyOnTheNextConnection() {
    var carried =
        new CarriedDeliveries(
            new UnackedDeliveries(SubscribeOptions.group("g"), () -> {}, _ -> {}), _ -> {});
    carried.attached(true, List.of(), List.of());
    var sent = new AtomicInteger();

    CompletableFuture<Void> result =
        carried.request(
            List.of(new Delivery("t", 0, 0, 1, Message.of("job"))),
            () -> {
              if (sent.incrementAndGet() > 1) {
                return CompletableFuture.completedFuture(null);
              }
              carried.lost(List.of());
              carried.attached(true, List.of(), List.of());
              return CompletableFuture.failedFuture(new BlipException.Disconnected("cut"));
            });

    assertThat(result).isCompleted();
    assertThat(sent).hasValue(2);
  }
}
