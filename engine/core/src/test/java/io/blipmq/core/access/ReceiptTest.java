package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import java.math.BigInteger;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The text form of receipts. */
final class ReceiptTest {
  @Test
  void theTextHoldsEveryField() {
    var receipt =
        new Receipt(-2, Integer.MAX_VALUE, -4, (short) -5, (short) 6, -7, 999_999_999_999_999_999L);
    assertThat(Receipt.parse(receipt.toString())).isEqualTo(receipt);
  }

  @Test
  void theNumberIsTheFieldsInDecimal() {
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      BigInteger number = i < 48 ? BigInteger.TEN.pow(i) : new BigInteger(i % 160, random);
      var receipt =
          new Receipt(
              1,
              number.shiftRight(128).intValue(),
              number.shiftRight(96).intValue(),
              number.shiftRight(80).shortValue(),
              number.shiftRight(64).shortValue(),
              number.longValue(),
              7);
      String text = "0000000000000001-" + number + "-7";

      assertThat(receipt).hasToString(text);
      assertThat(Receipt.parse(text)).isEqualTo(receipt);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "0123456789abcdef-1",
        "0123456789abcdef--1",
        "0123456789abcdef-1-",
        "0123456789abcdef-1-2-3",
        "0123456789abcde-1-2",
        "0123456789ABCDEF-1-2",
        "0123456789abcdeg-1-2",
        "0123456789abcdef-a-2",
        "0123456789abcdef-+1-2",
        "0123456789abcdef-1-1000000000000000000",
        "0123456789abcdef-1000000000000000000000000000000000000000000000000-2"
      })
  void refusesOtherForms(String text) {
    assertThatThrownBy(() -> Receipt.parse(text)).isInstanceOf(BlipException.InvalidRequest.class);
  }

  @Test
  void anErrorQuotesOnlyTheStartOfALongText() {
    assertThatThrownBy(() -> Receipt.parse("x".repeat(10_000)))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageStartingWith("\"" + "x".repeat(100) + "\" is not a receipt");
  }
}
