package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.outcome.Outcomes;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.util.function.Predicate;

/**
 * Does a cursor's work when its partition maintains it: applies the policies, releases memory, and
 * puts the cursor to sleep if it is idle. Use it under the subscription's lock.
 */
record CursorUpkeep(Cursor cursor, Subscription subscription, Partition partition) {
  CursorUpkeep(Cursor cursor) {
    this(cursor, cursor.subscription, cursor.partition());
  }

  void run(MemoryPressure pressure) {
    if (cursor.hasEnded()) {
      return;
    }
    if (cursor.temporary) {
      cursor.mayBeIdle();
      subscription.lock.leave(subscription::returnIdleCursors);
    }
    BacklogPosition.skipRejected(cursor);
    NameFilter names = cursor.names;
    if (names != null && !subscription.journal().isRecovering()) {
      names.maintain();
    }
    if (cursor.isAwake()) {
      CursorParts parts = cursor.parts();
      boolean busy = parts.polled && pressure != MemoryPressure.OUT;
      parts.polled = false;
      applyPolicies(pressure);
      if (!busy) {
        // A caller further up may be using the parts.
        subscription.lock.leave(cursor::sleep);
      }
    } else if (!maintainAsleep(pressure)) {
      cursor.visit(ignored -> applyPolicies(pressure));
    }
  }

  /** Derives the deadlines of the selected messages again, on its pages and in its entries. */
  void renewDeadlines(Predicate<Message> which) {
    if (cursor.hasEnded() || subscription.journal().isRecovering() || cursor.isAsleepAtEnd()) {
      return;
    }
    cursor.visit(awake -> {
      BacklogReader reader = awake.backlog().reader();
      if (reader != null) {
        reader.renewDeadlines(which);
      }
      awake.taken().renewDeadlines(which);
    });
  }

  private void applyPolicies(MemoryPressure pressure) {
    Backlog backlog = cursor.backlog();
    boolean recovering = subscription.journal().isRecovering();
    cursor.starved = false;
    if (recovering) {
      cursor.recovery().follow();
    } else {
      backlog.passOverExpired();
      backlog.applyPolicies();
    }
    backlog.leaveMemory(pressure);
    Outcomes outcomes = cursor.ledger().outcomes();
    if (outcomes.isLarge()) {
      outcomes.trim(partition.firstKept());
    }
    if (!recovering) {
      subscription.checkReady(cursor);
      cursor.backlog().watchHead();
    }
  }

  /** Handles the common cases, in which no policy applies; false if the cursor has to wake. */
  private boolean maintainAsleep(MemoryPressure pressure) {
    CursorParts.Kept kept = cursor.kept();
    if (cursor.starved
        || subscription.journal().isRecovering()
        || (kept != null && kept.outcomes() != null)) {
      return false;
    }
    Chunk chunk = cursor.chunk;
    if (chunk != null && cursor.isAsleepAtEnd()) {
      var walker = new ChunkWalker(chunk, cursor.position);
      walker.toLast();
      cursor.chunk = walker.chunk;
      return true;
    }
    BacklogReader reader = kept == null ? null : kept.reader();
    boolean needsNoRead =
        chunk != null
            || (reader != null && reader.queued)
            || (kept != null && pressure == MemoryPressure.NONE && awaitsOtherCursors(kept.page()));
    if (!needsNoRead || !Backlog.isWithinLimits(cursor, pressure)) {
      return false;
    }
    if (reader != null) {
      reader.head.check();
    }
    return true;
  }

  /** Returns whether a cursor of a merge has read its next message, and that has no TTL. */
  private boolean awaitsOtherCursors(Chunk page) {
    long next = cursor.position;
    return cursor.head != null
        && cursor.head.readable
        && next >= page.base()
        && next < page.end()
        && page.has(next)
        && page.deadline(next) == 0;
  }
}
