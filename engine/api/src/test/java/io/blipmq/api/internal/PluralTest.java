package io.blipmq.api.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class PluralTest {
  @Test
  void usesTheSingularOnlyForOne() {
    assertThat(Plural.of(0, "dead letter")).isEqualTo("0 dead letters");
    assertThat(Plural.of(1, "dead letter")).isEqualTo("1 dead letter");
    assertThat(Plural.of(1_001, "dead letter")).isEqualTo("1,001 dead letters");
  }
}
