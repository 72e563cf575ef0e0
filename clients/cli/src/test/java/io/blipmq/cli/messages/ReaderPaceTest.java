package io.blipmq.cli.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.cli.FakeBroker;
import io.blipmq.cli.Run;
import io.blipmq.cli.shell.Pipe;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReaderPaceTest {
  private static final int MAX = 512;

  private long nowNanos;
  private long emptyAtNanos;
  private int looks;

  /** Each look at a pipe that is not empty moves the clock, by at most four seconds. */
  private final ReaderPace pace =
      new ReaderPace(
          () -> {
            looks++;
            long left = Math.max(0, emptyAtNanos - nowNanos);
            nowNanos += Math.min(left, Duration.ofSeconds(4).toNanos());
            return left > 0 ? 1 : 0;
          },
          MAX,
          () -> nowNanos);

  /** Prints full batches to a reader that takes that long for each message; returns their sizes. */
  private List<Integer> batches(int count, Duration each) throws IOException, InterruptedException {
    List<Integer> sizes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      sizes.add(pace.batch());
      emptyAtNanos = nowNanos + each.toNanos() * pace.batch();
      pace.await(pace.batch(), nowNanos);
    }
    return sizes;
  }

  @Test
  void aSlowReaderGetsOneMessageAtATimeHoweverLongItTakes() throws Exception {
    assertThat(batches(1, Duration.ZERO)).containsExactly(1);
    assertThat(batches(3, Duration.ofSeconds(10))).containsExactly(1, 1, 1);

    assertThat(nowNanos).isEqualTo(Duration.ofSeconds(30).toNanos());
  }

  @Test
  void aBatchIsATenthOfASecondOfWork() throws Exception {
    assertThat(batches(8, Duration.ofMillis(10))).containsExactly(1, 1, 2, 4, 8, 10, 10, 10);
    assertThat(batches(2, Duration.ofSeconds(1))).containsExactly(10, 1);
  }

  @Test
  void aFastReaderGetsTheLargestBatchesAndIsNotWaitedFor() throws Exception {
    assertThat(batches(11, Duration.ofNanos(1_000))).endsWith(128, 256, MAX);
    looks = 0;

    assertThat(batches(2, Duration.ofNanos(1_000))).containsExactly(MAX, MAX);
    assertThat(looks).isZero();
  }

  @Test
  void aProgramThatReadsOnlyAtTheEndIsNotWaitedFor() throws Exception {
    assertThat(batches(2, Duration.ofDays(1))).containsExactly(1, MAX);

    assertThat(nowNanos).isLessThan(Duration.ofSeconds(10).toNanos());
  }

  @ParameterizedTest
  @CsvSource({"--group g,1", "--group g --count 3,3", "--from earliest,3"})
  void onlyAGroupWithoutACountWaitsForItsReader(String options, int taken) {
    var broker = new FakeBroker();
    List.of("a", "b", "c").forEach(text -> broker.deliver(Message.of(text)));
    Run run = Run.with(broker);
    final class Stuck extends ByteArrayOutputStream implements Pipe {
      @Override
      public int unread() {
        run.interruption.raise(2);
        return size();
      }
    }
    run.stdout = new Stuck();

    assertThat(run.exit(("sub demo --wait 0 " + options).split(" "))).isZero();

    assertThat(broker.acknowledged).hasSize(taken);
    assertThat(broker.deliveries).hasSize(3 - taken);
  }
}
