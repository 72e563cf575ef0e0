package io.blipmq.core.delivery.tail;

import io.blipmq.api.Message;
import io.blipmq.core.runtime.Handles;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;

/** One publication in a tail. Its links are written under the index lock. */
public abstract sealed class TailLink permits TailEntry, LightMessage {
  private static final AtomicIntegerFieldUpdater<TailLink> READERS =
      AtomicIntegerFieldUpdater.newUpdater(TailLink.class, "readers");

  private static final VarHandle NEXT = Handles.of(MethodHandles.lookup(), "next", TailLink.class);
  private static final VarHandle REMOVED =
      Handles.of(MethodHandles.lookup(), "removed", boolean.class);

  public final long offset;
  public final int count;
  public final long arrival;
  public final boolean journaled;

  /** How many messages the tail had indexed before it. */
  long indexedBefore;

  /** How many positions have yet to read it. */
  volatile int readers;

  volatile boolean removed;

  /** Null once it is removed, so that an old link keeps no newer ones from being collected. */
  volatile @Nullable TailLink next;

  @Nullable TailLink previous;

  TailLink(long offset, int count, long arrival, boolean journaled) {
    this.offset = offset;
    this.count = count;
    this.arrival = arrival;
    this.journaled = journaled;
  }

  /** Returns whether a position that has yet to read it can do so now. */
  public abstract boolean isReadable();

  /** Returns one of its messages. It must be readable. */
  public abstract Message message(long messageOffset);

  /** Takes it out of its tail. */
  abstract void remove();

  final void expect(int positions) {
    READERS.lazySet(this, positions);
  }

  final void link(@Nullable TailLink following) {
    NEXT.setRelease(this, following);
  }

  final void markRemoved() {
    REMOVED.setRelease(this, true);
  }

  /** Notes that one position no longer needs it. */
  final void release() {
    if (READERS.decrementAndGet(this) == 0) {
      remove();
    }
  }
}
