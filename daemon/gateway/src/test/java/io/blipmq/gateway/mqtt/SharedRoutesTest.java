package io.blipmq.gateway.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SharedRoutesTest {
  private final SharedRoutes routes = new SharedRoutes();

  /** Each bit selects one thing in which two deliveries can differ. */
  private static Route route(int bits) {
    return Route.of(
        "fleet/" + (bits & 1),
        (bits >> 1) & 1,
        new int[] {1 + (bits & 4)},
        new Route.Options((bits & 8) != 0, (bits & 16) != 0, (bits & 32) != 0));
  }

  private Route shared(Route wanted) {
    return routes.like(wanted.to("sample", true), wanted.topic(), wanted.permitted());
  }

  @Test
  void sessionsShareARouteOnlyIfEverythingIsEqual() {
    for (int bit = 1; bit < 64; bit *= 2) {
      for (int bits : new int[] {0, bit}) {
        assertThat(shared(route(bits)))
            .isSameAs(shared(route(bits)))
            .usingRecursiveComparison()
            .isEqualTo(route(bits));
      }
    }
  }

  @Test
  void longNamesAreNotKept() {
    Route wanted = route(0).to("x".repeat(129), true);
    assertThat(shared(wanted)).isNotSameAs(shared(wanted));
  }
}
