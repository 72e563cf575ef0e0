package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.StartPosition;
import io.blipmq.core.Engine;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.admin.LocalCaller;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class LeasesTest {
  private static final Duration DEADLINE = Duration.ofMinutes(5);

  private final Engine engine = Engine.journaled();
  private final BrokerAccess access = engine.broker.access(LocalCaller.BROKER);
  private final GroupAccess group = access.openGroup("t", "g", new StartPosition.Earliest());
  private final List<Long> revoked = new ArrayList<>();
  private final Leases leases =
      group.leases(new Leases.Terms("tests", DEADLINE, lease -> revoked.add(lease.offset())));

  private void publish(int count) {
    for (int i = 0; i < count; i++) {
      engine.publish("t", "m" + i);
    }
  }

  private List<Lease> take(String owner, int max) {
    return leases.take(owner, max, Leases.Filter.ALL);
  }

  private static List<Long> offsets(List<Lease> some) {
    return some.stream().map(Lease::offset).toList();
  }

  @Test
  void leasesAreListedByOffsetAndByOwner() {
    publish(5);
    List<Lease> first = take("a", 2);
    take("b", 2);
    assertThat(offsets(leases.list(null, 1, 10))).containsExactly(1L, 2L, 3L);

    take("a", 1);
    assertThat(leases.acknowledge(first.subList(0, 1))).isOne();

    assertThat(offsets(leases.list("a", 0, 10))).containsExactly(1L, 4L);
    assertThat(leases.counts()).isEqualTo(Map.of("a", 2, "b", 2));
    assertThat(leases.find(0)).isNull();
    assertThat(leases.last()).extracting(Lease::offset).isEqualTo(4L);
    assertThat(first).extracting(Lease::isHeld).containsExactly(false, true);
  }

  @Test
  void aFilterEndsTheTakeAndLeavesTheRest() {
    publish(3);
    assertThat(offsets(leases.take("a", 10, (offset, message) -> offset < 1))).containsExactly(0L);
    assertThat(offsets(take("b", 10))).containsExactly(1L, 2L);
  }

  @Test
  void theDefaultDeadlineAppliesUntilTheGroupHasItsOwnAndIsNotStored() {
    publish(1);
    Lease lease = take("a", 1).getFirst();
    engine.advance(DEADLINE.minusSeconds(1));
    assertThat(lease.isHeld()).isTrue();
    engine.advance(Duration.ofSeconds(1));
    assertThat(revoked).containsExactly(0L);
    assertThat(group.ownSettings()).isEqualTo(GroupSettings.unchanged());

    var own = GroupSettings.unchanged().withAckDeadline(Duration.ofSeconds(2));
    engine.broker.admin().alterGroup("t", "g", own);
    engine.advance(Duration.ofSeconds(1));
    assertThat(take("a", 1)).extracting(Lease::attempt).containsExactly(2);
    assertThat(leases.acknowledge(List.of(lease))).as("the earlier delivery").isZero();
    engine.advance(Duration.ofSeconds(2));
    assertThat(revoked).containsExactly(0L, 0L);
  }

  @Test
  void aKeyStaysWithOneOwnerAndWakesItsWaiter() {
    engine.publish("t", Engine.keyed("k", "1"));
    List<Lease> held = new ArrayList<>(take("a", 1));
    AtomicInteger signals = new AtomicInteger();
    LeaseWaiter other = leases.waiter("b", () -> {});
    LeaseWaiter own = leases.waiter("a", signals::incrementAndGet);
    other.await();
    own.await();

    engine.publish("t", Engine.keyed("k", "2"));
    assertThat(other.take(1, Leases.Filter.ALL)).isEmpty();
    assertThat(signals).hasValue(1);
    held.addAll(own.take(1, Leases.Filter.ALL));
    assertThat(held).extracting(Lease::owner).containsExactly("a", "a");
  }

  @Test
  void aKeyThatATransferHasDividedWaitsUntilOneOwnerIsLeft() {
    for (int i = 0; i < 3; i++) {
      engine.publish("t", Engine.keyed("k", "m"));
    }
    List<Lease> held = take("a", 2);
    held.getFirst().attach("claimed");

    assertThat(leases.transfer(held.getFirst(), "b")).isTrue();
    assertThat(leases.list("b", 0, 9)).extracting(Lease::attachment).containsExactly("claimed");
    assertThat(take("a", 1)).isEmpty();
    assertThat(take("b", 1)).isEmpty();

    leases.acknowledge(held.subList(1, 2));
    assertThat(take("a", 1)).isEmpty();
    assertThat(offsets(take("b", 1))).containsExactly(2L);
    assertThat(revoked).isEmpty();
  }

  @Test
  void expiringAnOwnerReturnsOnlyItsLeases() {
    publish(3);
    take("a", 2);
    take("b", 1);
    assertThat(leases.expire("a", "deleted")).isEqualTo(2);
    assertThat(offsets(take("c", 9))).containsExactly(0L, 1L);
    assertThat(leases.count("b")).isOne();
  }

  @Test
  void aSignalThatAWaiterIgnoresGoesToTheNext() {
    AtomicInteger first = new AtomicInteger();
    AtomicInteger second = new AtomicInteger();
    leases.waiter("", first::incrementAndGet).await();
    leases.waiter("", second::incrementAndGet).await();

    publish(1);
    assertThat(List.of(first.get(), second.get())).containsExactly(1, 0);
    engine.advance(Duration.ofMillis(1));
    assertThat(second).hasValue(1);
  }

  @Test
  void deletingTheGroupEndsItsLeasesAndWaiters() {
    publish(1);
    take("a", 1);
    AtomicInteger signals = new AtomicInteger();
    LeaseWaiter waiter = leases.waiter("b", signals::incrementAndGet);
    waiter.await();

    engine.broker.deleteGroup("t", "g");

    assertThat(revoked).containsExactly(0L);
    assertThat(signals).hasPositiveValue();
    assertThat(group.exists()).isFalse();
    assertThatThrownBy(() -> waiter.take(1, Leases.Filter.ALL))
        .isInstanceOf(BlipException.SubscriptionNotFound.class);
    assertThatThrownBy(() -> take("a", 1)).isInstanceOf(BlipException.SubscriptionNotFound.class);
  }

  @Test
  void idleOwnersTakeLittleMemoryAndThenNone() {
    long before = engine.broker.budget().usedBytes();
    for (int i = 0; i < 10_000; i++) {
      take("owner " + i, 1);
    }
    assertThat(engine.broker.budget().usedBytes() - before).isLessThan(64 << 10);

    engine.advance(Duration.ofSeconds(30));
    engine.advance(Duration.ofSeconds(30));
    assertThat(group.hasConsumers()).isFalse();
    assertThat(engine.broker.budget().usedBytes()).isEqualTo(before);
  }

  @Test
  void waitersAreRefusedAtTheMemoryLimit() {
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 1_000_000; i++) {
                leases.waiter("", () -> {});
              }
            })
        .isInstanceOf(BlipException.QueueFull.class);
  }
}
