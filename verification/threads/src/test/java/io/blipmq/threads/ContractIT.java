package io.blipmq.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs every combination of route, way to consume, executor and handler, with a journal. */
final class ContractIT {
  private static final int ROUNDS = 12;

  @Test
  @Timeout(600)
  void everyWayToConsumeKeepsItsPromises() throws InterruptedException {
    List<Program> all = Programs.all();
    int stride = Boolean.getBoolean("blipmq.quick") ? 13 : 1;
    List<Program> programs =
        IntStream.range(0, all.size())
            .filter(i -> i % stride == 0)
            .mapToObj(all::get)
            .filter(Programs::isSelected)
            .toList();
    assertThat(programs).as("the programs that match blipmq.programs").isNotEmpty();

    assertThat(new Workers().run(number -> round(programs, number))).isEmpty();
  }

  private static Optional<Workers.Round> round(List<Program> all, int number) {
    if (number >= ROUNDS) {
      return Optional.empty();
    }
    List<Program> part =
        all.subList(all.size() * number / ROUNDS, all.size() * (number + 1) / ROUNDS);
    return Optional.of(new Workers.Round("contract", part, true));
  }
}
