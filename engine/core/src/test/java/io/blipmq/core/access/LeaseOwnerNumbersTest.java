package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class LeaseOwnerNumbersTest {
  private static Receipt of(String owner) {
    return new Receipt(0, 1, 1, (short) 0, (short) 0, HexFormat.fromHexDigitsToLong(owner), 0);
  }

  @Test
  void ownersStayDistinctAndOfThisRunAfterTheLastNumber() throws Exception {
    Receipts receipts = new Receipts(10, () -> Long.MAX_VALUE);
    String first = receipts.newOwner();
    Field requests = Receipts.class.getDeclaredField("requests");
    requests.setAccessible(true);
    ((AtomicLong) requests.get(receipts)).set(Integer.MAX_VALUE - 1);

    assertThat(List.of(first, receipts.newOwner(), receipts.newOwner(), receipts.newOwner()))
        .containsExactly(
            "7fffffff80000001", "7fffffffffffffff", "8000000080000000", "8000000080000001")
        .noneMatch(owner -> receipts.isOfEarlierRun(of(owner)));
    assertThat(List.of("7ffffffe80000001", "8000000180000001"))
        .allMatch(owner -> receipts.isOfEarlierRun(of(owner)));
  }
}
