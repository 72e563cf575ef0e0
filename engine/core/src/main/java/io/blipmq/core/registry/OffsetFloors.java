package io.blipmq.core.registry;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Remembers how far the topics that went by themselves had come, so that a new topic of the same
 * name goes on from there. A reader who keeps offsets would otherwise skip its first messages.
 * Guarded by the registry lock.
 *
 * <p>It takes the same memory for any number of names. Each name has three of {@value #SLOTS}
 * slots, a slot has the largest offset of its names, and a name's floor is the smallest of its
 * slots. So a floor is never too low, but a name that was never used can have one above 0. Which
 * slots a name has is part of the journal's format.
 */
public final class OffsetFloors {
  /** A checkpoint has the slots as the one entry of a table of this name. */
  public static final String TABLE = "topics/offset-floors";

  private static final int SLOT_BITS = 12;
  private static final int SLOTS = 1 << SLOT_BITS;
  private static final int SLOTS_PER_NAME = 3;

  private long[] floors = {};

  /** The first offset for a new topic of that name. */
  long of(String name) {
    if (floors.length == 0) {
      return 0;
    }
    long floor = Long.MAX_VALUE;
    for (int i = 0; i < SLOTS_PER_NAME; i++) {
      floor = Math.min(floor, floors[slot(name, i)]);
    }
    return floor;
  }

  /** Notes that a topic of that name has used the offsets before this one. */
  public void raise(String name, long nextOffset) {
    for (int i = 0; i < SLOTS_PER_NAME && nextOffset > 0; i++) {
      raise(slot(name, i), nextOffset);
    }
  }

  private void raise(int slot, long nextOffset) {
    floors = floors.length == 0 ? new long[SLOTS] : floors;
    floors[slot] = Math.max(floors[slot], nextOffset);
  }

  private static int slot(String name, int index) {
    long mixed = name.hashCode() * 0x9E37_79B9_7F4A_7C15L;
    return (int) (mixed >>> (Long.SIZE - SLOT_BITS * (index + 1))) & (SLOTS - 1);
  }

  /** Appends the slots that are in use: u16 slot and u64 offset for each, big-endian. */
  public void checkpoint(Consumer<LogRecord> log) {
    if (floors.length == 0) {
      return;
    }
    byte[] bytes = new byte[SLOTS * (Short.BYTES + Long.BYTES)];
    ByteBuffer out = ByteBuffer.wrap(bytes);
    for (int slot = 0; slot < SLOTS; slot++) {
      if (floors[slot] > 0) {
        out.putShort((short) slot).putLong(floors[slot]);
      }
    }
    Message slots = Message.builder(bytes, 0, out.position()).build();
    log.accept(new LogRecord.TablePut(TABLE, "slots", slots));
  }

  /** Takes over what a checkpoint says. */
  public void recover(LogRecord.TablePut put) {
    ByteBuffer in = put.value().buffer();
    while (in.hasRemaining()) {
      raise(in.getShort(), in.getLong());
    }
  }
}
