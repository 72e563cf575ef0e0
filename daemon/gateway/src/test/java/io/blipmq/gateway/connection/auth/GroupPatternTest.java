package io.blipmq.gateway.connection.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class GroupPatternTest {
  private static final Permissions READER = Permissions.of(List.of(), List.of("$dlq/#"), false);

  private static Permissions with(String... groups) {
    return READER.withGroups(Stream.of(groups).map(GroupPattern::of).toList());
  }

  @ParameterizedTest
  @CsvSource({
    "'', billing, billing, true",
    "'', billing, billing-2, false",
    "'', acme-*, acme-eu-billing, true",
    "'', acme-*, acme, false",
    "'', *, anything, true",
    "acme, -*, acme-billing, true",
    "acme, -*, acme-eu-billing, false",
    "acme-eu, -*, acme-eu-billing, true",
    "acme, .*, acme.order-service, true",
    "acme, -jobs*, acme-jobs-eu-jobs, false",
    "acme, '', acme, true"
  })
  void matchesNamesAndPrefixes(String head, String tail, String group, boolean matches) {
    assertThat(GroupPattern.filled(head, tail).matches(group)).isEqualTo(matches);
  }

  @ParameterizedTest
  @CsvSource({"'', ''", "'', a*b", "'', *a", "'', a/*", "a*, -x", "a*, ''", "acme, *"})
  void refusesInvalidPatterns(String head, String tail) {
    assertThatThrownBy(() -> GroupPattern.filled(head, tail))
        .isInstanceOf(BlipException.InvalidRequest.class);
  }

  @Test
  void permissionsGrantAndKeepOnlyTheGroupsThatTheyCover() {
    assertThat(READER.covers(with("a-*"))).isTrue();
    assertThat(with("a-*").covers(with("a-b*", "a-c"))).isTrue();
    assertThat(with("a-*").covers(READER)).isFalse();
    assertThat(with("a-").covers(with("a-*"))).isFalse();
    assertThat(with("a-*").keeps(with())).isTrue();
    assertThat(with().keeps(with("a"))).isFalse();

    Permissions filled = READER.withGroups(List.of(GroupPattern.filled("a", "-*")));
    assertThat(filled.keeps(READER.withGroups(List.of(GroupPattern.filled("a", "-*"))))).isTrue();
    assertThat(filled.covers(with("a-*"))).isFalse();
  }

  @Test
  void deadLettersBelongToTheirGroup() {
    assertThat(with("a-*").mayRead("$dlq/news/a-1")).isTrue();
    assertThat(with("a-*").mayRead("$dlq/news/b-1")).isFalse();
    assertThat(with("a-*").maySubscribe("$dlq/+/a-1")).isTrue();
    assertThat(with("a-*").maySubscribe("$dlq/news/+")).isFalse();
    assertThat(with("a-*").maySubscribe("$dlq/#")).isFalse();
    assertThat(READER.maySubscribe("$dlq/#")).isTrue();
  }
}
