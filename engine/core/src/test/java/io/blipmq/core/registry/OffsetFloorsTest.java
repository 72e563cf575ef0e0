package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A new name starts at 0, and a name that was used continues. */
class OffsetFloorsTest {
  private OffsetFloors floors = new OffsetFloors();

  private void useOnce(int names) {
    IntStream.range(0, names).forEach(i -> floors.raise("replies/" + i * 7_919, 1));
  }

  private ByteBuffer stored() {
    List<LogRecord> log = new ArrayList<>();
    floors.checkpoint(log::add);
    return ((LogRecord.TablePut) log.getFirst()).value().buffer();
  }

  private void restartFrom(ByteBuffer stored) {
    byte[] bytes = new byte[stored.remaining()];
    stored.get(bytes);
    floors = new OffsetFloors();
    floors.recover(new LogRecord.TablePut(OffsetFloors.TABLE, "slots", Message.of(bytes)));
  }

  private long newNamesAboveZero(boolean explicit) {
    return IntStream.range(0, 200).filter(i -> floors.of("new-" + i, explicit) > 0).count();
  }

  @Test
  void amongThousandsOfUsedNamesANewOneStartsAtZero() {
    useOnce(5_001);
    for (int start = 0; start < 2; start++) {
      for (boolean explicit : List.of(true, false)) {
        assertThat(newNamesAboveZero(explicit)).isZero();
        assertThat(floors.of("replies/0", explicit)).isOne();
        assertThat(floors.of("replies/" + 5_000 * 7_919, explicit)).isOne();
      }
      restartFrom(stored());
    }
  }

  @Test
  void afterNamesWereForgottenAnExplicitlyCreatedTopicStillStartsAtZero() {
    floors.raise("orders", 900);
    useOnce(17_001);
    for (int start = 0; start < 2; start++) {
      assertThat(newNamesAboveZero(true)).isZero();
      assertThat(floors.of("orders", true)).as("forgotten, but its floor is rare").isEqualTo(900);
      assertThat(floors.of("replies/0", false)).as("forgotten").isOne();
      assertThat(floors.of("replies/" + 17_000 * 7_919, true)).isOne();
      restartFrom(stored());
    }
  }

  @Test
  void commonFloorsOfACheckpointWithoutNamesApplyToDeclaredTopics() {
    useOnce(300);
    ByteBuffer slotsOnly = stored();
    int end = slotsOnly.position();
    while (slotsOnly.getLong(end + Short.BYTES) > 0) {
      end += Short.BYTES + Long.BYTES;
    }
    restartFrom(slotsOnly.limit(end));
    for (int start = 0; start < 2; start++) {
      assertThat(IntStream.range(0, 300).mapToLong(i -> floors.of("replies/" + i * 7_919, true)))
          .containsOnly(1L);
      floors.raise("later", 1);
      restartFrom(stored());
    }
    useOnce(17_001);
    assertThat(newNamesAboveZero(true)).isZero();
  }

  /** Release 0efa4385 raises a slot to each entry's offset, and writes only the slots. */
  @Test
  void anEarlierReleaseIgnoresTheNamesAndItsCheckpointKeepsTheFloors() {
    floors.raise("orders", 900);
    ByteBuffer in = stored();
    ByteBuffer slotsOnly = ByteBuffer.allocate(in.remaining());
    while (in.hasRemaining()) {
      short slot = in.getShort();
      long offset = in.getLong();
      assertThat(slot).isBetween((short) 0, (short) 4_095);
      if (offset > 0) {
        slotsOnly.putShort(slot).putLong(offset);
      }
    }
    assertThat(slotsOnly.position()).isEqualTo(30);
    restartFrom(slotsOnly.flip());
    assertThat(floors.of("orders", true)).isEqualTo(900);
    assertThat(floors.of("orders", false)).isEqualTo(900);
    assertThat(newNamesAboveZero(true)).isZero();
  }
}
