package io.blipmq.gateway.http;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class QueryTest {
  @Test
  void anUnknownParameterIsRefusedWithTheKnownOnes() {
    assertThatThrownBy(() -> Query.parse("from=1").allow(List.of("after", "limit")))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessage("unknown parameter \"from\"; use after, limit");
  }

  @Test
  void aRequestThatTakesNoParametersSaysSo() {
    assertThatThrownBy(() -> Query.parse("from=1").allow(List.of()))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessage("unknown parameter \"from\"; this request takes no parameters");
  }
}
