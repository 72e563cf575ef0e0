package io.blipmq.core.delivery.tail;

import io.blipmq.core.topic.memory.MemoryPressure;
import java.util.ArrayList;
import java.util.List;

/** A position without a subscription, which records the calls of its tail. */
final class RecordingPosition extends TailPosition {
  final List<String> calls = new ArrayList<>();

  RecordingPosition(Tail tail, TailPartition... withCursors) {
    super(tail);
    join(List.of(withCursors));
  }

  void read(int messages) {
    for (int i = 0; i < messages; i++) {
      advance(peek());
    }
  }

  @Override
  protected void wake() {
    calls.add("wake");
  }

  @Override
  protected void fellBehind(TailPartition source, MemoryPressure pressure) {
    calls.add("behind");
  }

  @Override
  protected boolean giveWay(TailPartition source) {
    calls.add("give way");
    return firstUnread(source) != null;
  }

  @Override
  protected void purged(TailPartition source) {
    calls.add("purged");
  }

  @Override
  protected void closing(TailPartition source) {
    useCursor(source);
  }

  @Override
  protected void closed(TailPartition source) {
    forget(source);
  }
}
