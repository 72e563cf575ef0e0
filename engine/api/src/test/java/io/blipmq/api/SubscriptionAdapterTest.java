package io.blipmq.api;

import static io.blipmq.api.RecordingConsumer.offsets;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A program's own {@code Subscription} works wherever a consumer does. */
@SuppressWarnings("deprecation") // tests the former name
final class SubscriptionAdapterTest {
  private final RecordingConsumer own = new RecordingConsumer(SubscribeOptions.group("g"));

  @Test
  void aConsumerNeedsNoAdapter() {
    assertThat((Object) SubscriptionAdapter.of(own)).isSameAs(own);
  }

  @Test
  void everyCallReachesTheSubscription() throws Exception {
    Consumer adapter = new SubscriptionAdapter(own);
    own.add("k", 0, 1, 2, 3, 4);

    assertThat(adapter.options()).isSameAs(own.options());
    assertThat(adapter.positions()).isEqualTo(own.positions());
    assertThat(adapter.receiveMatching(one -> one.offset() == 1, Duration.ZERO))
        .map(Delivery::offset)
        .contains(1L);
    assertThat(offsets(adapter.receiveBatch(2, Duration.ZERO))).containsExactly(0L, 2L);
    assertThat(adapter.receiveAsync().resultNow().offset()).isEqualTo(3);
    assertThat(adapter.commit(3)).isSameAs(own.answer);
    assertThat(adapter.reset()).isSameAs(own.answer);
    assertThat(own.events).containsExactly("Commit", "seek");
    adapter.close();
    assertThatThrownBy(own::tryReceive).isInstanceOf(BlipException.Closed.class);
  }
}
