package io.blipmq.core.delivery.tail;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.core.Engine;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.StateBudget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the positions of a tail with a model that gives each one a list of unread messages. */
final class TailPositionPropertyTest {
  private static final int CURSOR = 200;

  private final Engine engine = Engine.inMemory();
  private final Tail tail =
      new Tail(new Tail.Key("f/#", 10_000, false), new TailBudget(engine.services(), CURSOR));
  private final List<Partition> partitions =
      IntStream.range(0, 4)
          .mapToObj(i -> engine.broker.topic("f/" + i).partitions().getFirst())
          .toList();
  private final StateBudget state = engine.broker.budget().state();
  private final long idleState = state.usedBytes();
  private final List<TailPartition> sources = new ArrayList<>();
  private final List<Member> members = new ArrayList<>();

  private record Unread(TailPartition source, long offset) {}

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(ints = {1, 2, 3, 4, 5, 6})
  void eachPositionKnowsWhatItHasYetToRead(int seed) {
    var random = new Random(seed);
    for (int step = 0; step < 300; step++) {
      step(random, partitions.get(random.nextInt(partitions.size())));
      members.forEach(Member::check);
      checkTail();
    }
  }

  private void step(Random random, Partition partition) {
    TailPartition source = tail.find(partition);
    if (source == null) {
      tail.add(partition, 1);
      sources.add(tail.find(partition));
      return;
    }
    if (members.size() < 3) {
      members.add(new Member());
    }
    Member member = members.get(random.nextInt(members.size()));
    switch (random.nextInt(30)) {
      case 0 -> remove(source);
      case 1 -> member.leave();
      case 2, 3 -> member.park(source);
      case 4, 5 -> member.useCursor(source);
      case 6, 7, 8, 9 -> List.copyOf(sources).forEach(member::takeOver);
      case 10, 11, 12, 13, 14, 15, 16, 17 -> publish(source, 1 + random.nextInt(3));
      default -> member.read(1 + random.nextInt(5));
    }
  }

  private void publish(TailPartition source, int count) {
    Message[] batch = new Message[count];
    for (int i = 0; i < count; i++) {
      var unread = new Unread(source, source.partition().visible() + i);
      batch[i] = Message.of(source.topic() + "@" + unread.offset);
      members.stream().filter(one -> one.reads(source)).forEach(one -> one.unread.add(unread));
    }
    engine.publish(source.topic(), batch).confirmed();
  }

  private void remove(TailPartition source) {
    assertThat(source.isClosing()).isFalse();
    tail.remove(source);
    assertThat(source.isClosing()).isTrue();
    assertThat(tail.find(source.partition())).isNull();
    sources.remove(source);
    members.forEach(one -> one.forget(source));
  }

  private void checkTail() {
    assertThat(Set.copyOf(tail.partitions())).isEqualTo(Set.copyOf(sources));
    assertThat(state.usedBytes() - idleState)
        .isEqualTo(sources.size() * (CURSOR + (long) members.size() * TailBudget.PAIR_BYTES));
    assertThat(tail.unread())
        .isEqualTo(members.stream().mapToLong(one -> one.lag() + one.real.readOfNextEntry()).sum());
    for (TailPartition source : sources) {
      assertThat(source.slot()).isLessThan(partitions.size());
      assertThat(source.isCaughtUp())
          .isEqualTo(members.stream().noneMatch(one -> one.behind().contains(source)));
    }
  }

  private final class Member {
    final RecordingPosition real = new RecordingPosition(tail);
    final List<Unread> unread = new ArrayList<>();
    final Map<TailPartition, Long> parked = new HashMap<>();
    final Set<TailPartition> cursors = new HashSet<>();

    boolean reads(TailPartition source) {
      return !parked.containsKey(source) && !cursors.contains(source);
    }

    long lag(TailPartition source) {
      return parked.containsKey(source)
          ? source.partition().visible() - parked.get(source)
          : unread.stream().filter(one -> one.source.equals(source)).count();
    }

    long lag() {
      return sources.stream().mapToLong(this::lag).sum();
    }

    Set<TailPartition> behind() {
      Set<TailPartition> all = new HashSet<>(parked.keySet());
      unread.forEach(one -> all.add(one.source));
      return all;
    }

    void forget(TailPartition source) {
      unread.removeIf(one -> one.source.equals(source));
      parked.remove(source);
      cursors.remove(source);
    }

    void park(TailPartition source) {
      long offset = source.partition().visible() - lag(source);
      real.park(source, offset);
      forget(source);
      parked.put(source, offset);
    }

    void useCursor(TailPartition source) {
      real.useCursor(source);
      forget(source);
      cursors.add(source);
    }

    void takeOver(TailPartition source) {
      if (cursors.contains(source)) {
        long end = source.partition().visible();
        assertThat(real.takeOver(source, end - 1)).isFalse();
        if (real.takeOver(source, end)) {
          forget(source);
        } else {
          assertThat(unread).isNotEmpty();
        }
      }
    }

    void read(int max) {
      for (int i = 0; i < max && !unread.isEmpty(); i++) {
        Unread next = unread.removeFirst();
        var entry = (TailEntry) real.peek();
        assertThat(entry.isReadable()).isTrue();
        assertThat(entry.message(real.offsetIn(entry)).text())
            .isEqualTo(next.source.topic() + "@" + next.offset);
        real.advance(entry);
      }
    }

    void leave() {
      assertThat(real.hasLeft()).isFalse();
      real.leave();
      assertThat(real.hasLeft()).isTrue();
      members.remove(this);
    }

    void check() {
      real.checkInvariants();
      assertThat(real.unread()).isEqualTo(lag());
      assertThat(Set.copyOf(real.behind())).isEqualTo(behind());
      assertThat(Set.copyOf(real.parked())).isEqualTo(parked.keySet());
      assertThat(real.parkedCount()).isEqualTo(parked.size());
      assertThat(real.withoutCursor()).isEqualTo(sources.size() - cursors.size());
      for (TailPartition source : sources) {
        assertThat(real.hasCursor(source)).isEqualTo(cursors.contains(source));
        assertThat(real.unread(source)).isEqualTo(lag(source));
      }
    }
  }
}
