package io.blipmq.fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.Message;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs each target on its seeds, without Jazzer, so that the campaign keeps working. */
final class TargetsTest {
  @ParameterizedTest
  @MethodSource("io.blipmq.fuzz.Campaign#names")
  void thePropertiesHoldForTheSeeds(String name) throws IOException {
    Target target = Campaign.target(name);
    List<byte[]> seeds = target.seeds(new Seeds(Path.of("../..")));

    assertThat(seeds.stream().filter(target::check).count()).as("valid seeds").isGreaterThan(1);
  }

  @Test
  void reportsAnAllocationThatTheInputDoesNotJustify() {
    assertThatThrownBy(() -> Checks.bounded(new byte[4], () -> new byte[1 << 20]))
        .hasMessageStartingWith("4 bytes of input allocated");
  }

  @Test
  void reportsADifferenceInsideAValue() {
    record Batch(List<Message> messages) {}
    Batch first = new Batch(List.of(Message.builder(new byte[1]).header("h", "1").build()));
    Batch second = new Batch(List.of(Message.builder(new byte[1]).header("h", "2").build()));

    assertThatThrownBy(() -> Checks.same(first, second, "equal")).hasMessageContaining("violated");
  }
}
