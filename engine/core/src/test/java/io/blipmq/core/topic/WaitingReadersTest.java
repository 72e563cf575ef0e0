package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class WaitingReadersTest {
  private final WaitingReaders waiting = new WaitingReaders();

  private void leave(PartitionReader reader) {
    WaitingReaders.wake(waiting.left(reader, 1));
  }

  @Test
  void readersThatLeaveAreLetGoAndWakeNobody() {
    List<Integer> woken = new ArrayList<>();
    List<AppendWatch> readers =
        IntStream.range(0, 5).mapToObj(i -> new AppendWatch(() -> woken.add(i))).toList();
    readers.forEach(waiting::add);

    List<AppendWatch> leaving = List.of(readers.get(0), readers.get(2), readers.get(4));
    leaving.forEach(this::leave);

    assertThat(woken).isEmpty();
    assertThat(leaving).allMatch(reader -> !reader.waiting && reader.nextWaiting == null);
    assertThat(readers.get(3).nextWaiting).isSameAs(readers.get(1));
    assertThat(readers.get(1).nextWaiting).isNull();
    waiting.wakeAll();
    assertThat(woken).containsExactly(3, 1);
  }

  @Test
  void noWakeUpIsLostDuringASweep() throws InterruptedException {
    var woken = new Semaphore(0);
    List<AppendWatch> readers =
        IntStream.range(0, 100).mapToObj(_ -> new AppendWatch(woken::release)).toList();
    Thread sweeper =
        Thread.startVirtualThread(() -> {
          while (!Thread.currentThread().isInterrupted()) {
            leave(new AppendWatch(() -> {}));
          }
        });
    try {
      for (int round = 0; round < 5_000; round++) {
        readers.forEach(waiting::add);
        waiting.wakeAll();
        woken.acquire(readers.size());
        assertThat(readers).noneMatch(reader -> reader.waiting);
      }
    } finally {
      sweeper.interrupt();
      sweeper.join();
    }
  }
}
