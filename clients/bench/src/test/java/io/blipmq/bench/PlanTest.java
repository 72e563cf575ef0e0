package io.blipmq.bench;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

final class PlanTest {
  /** As many messages, without a warm-up. */
  static Plan plan(URI target, Plan.Shape shape, long messages, int window) {
    Plan.Flow flow = new Plan.Flow(messages, Duration.ZERO, 0, window, Duration.ZERO);
    return new Plan(target, Optional.empty(), shape, flow);
  }

  private static void refused(ThrowingCallable what, String why) {
    assertThatThrownBy(what)
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining(why);
  }

  @Test
  void badCombinationsAreRefusedWithAReason() {
    URI target = URI.create("blip://x");
    refused(() -> new Plan.Shape(0, 1, 1, 16, 0), "publishers is 0; use 1 to");
    refused(() -> new Plan.Shape(1, -1, 1, 16, 0), "subscribers is -1");
    refused(() -> new Plan.Shape(1, 1, 1, 15, 0), "msg-size is 15; use 16 to");
    refused(() -> new Plan.Shape(1, 1, 1, 16, 2), "qos is 2; use 0 to 1");
    refused(() -> new Plan.Shape(100, 1, 100, 16, 0), "10000 streams; use at most 4096");
    refused(() -> plan(target, new Plan.Shape(1, 1, 1, 16, 0), 0, 1), "neither messages nor");
    refused(() -> plan(target, new Plan.Shape(1, 1, 1, 16, 1), 1, 0), "window with --qos 1 is 0");
    refused(() -> new Plan.Flow(1, Duration.ZERO, Double.NaN, 1, Duration.ZERO), "rate NaN; use 0");
  }

  @Test
  void targetsThatCannotBeLoadedAreRefusedWithAReason() {
    Plan.Shape shape = new Plan.Shape(1, 1, 1, 16, 1);
    refused(
        () -> Dialect.of(plan(URI.create("http://x"), shape, 1, 1)),
        "\"http://x\"; use blip://, mqtt://, nats:// or redis://host:port");
    refused(() -> Dialect.of(plan(URI.create("mqtt:x"), shape, 1, 1)), "use mqtt://host:port");
    refused(() -> Dialect.of(plan(URI.create("redis://x"), shape, 1, 1)), "use --subscribers 0");
  }
}
