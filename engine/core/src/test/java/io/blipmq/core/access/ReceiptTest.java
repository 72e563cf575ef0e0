package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import org.junit.jupiter.api.Test;

/** The text form of receipts. */
final class ReceiptTest {
  @Test
  void anErrorQuotesOnlyTheStartOfALongText() {
    assertThatThrownBy(() -> Receipt.parse("x".repeat(10_000)))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageStartingWith("\"" + "x".repeat(100) + "\" is not a receipt");
  }
}
