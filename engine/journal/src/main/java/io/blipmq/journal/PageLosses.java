package io.blipmq.journal;

import io.blipmq.core.port.ReadRequest;
import io.blipmq.journal.segment.IndexEntries;

/**
 * Works out which offsets one page has lost: those that its partition skips across a hole in a
 * segment. Reading thread only.
 *
 * <p>The index leads a read to every hole that held messages of its partition, and bounds the loss.
 * An index that was built after the damage only has the positions of such <i>unexplained</i> holes,
 * so they count for every partition.
 */
final class PageLosses {
  private static final long NONE = -1;

  private final ReadRequest request;
  private final PageBuilder page;
  private final ReadDamage damage;

  /** The segment that is being read, its unexplained holes, and how many of them are passed. */
  private long segment;

  private long[] unexplained = {};
  private int passed;

  /** The offset that was expected when a hole was crossed, until the partition continues. */
  private long expected = NONE;

  /** The segment of that hole if it is unexplained; otherwise 0. */
  private long unexplainedIn;

  PageLosses(ReadRequest request, PageBuilder page, ReadDamage damage) {
    this.request = request;
    this.page = page;
    this.damage = damage;
  }

  /** Begins a segment, which has these entries for the read. */
  void enter(long id, long[] unexplainedHoles, IndexEntries entries) {
    segment = id;
    unexplained = unexplainedHoles;
    passed = 0;
    if (entries.isEmpty() && entries.last() >= 0) {
      // The wanted offsets come after this segment's, so no earlier hole held them.
      expected = NONE;
    }
  }

  /** Notes that the read has crossed a hole, and expects the offset {@code next}. */
  void crossed(long next) {
    if (expected == NONE) {
      expected = next;
      unexplainedIn = unexplained.length > 0 ? segment : 0;
    }
  }

  /** Notes that the partition continues with an offset at a position of the segment. */
  void reached(long position, long offset, long next) {
    pass(position, next);
    continues(offset);
  }

  /** Ends a segment whose index has the partition's offsets through {@code last}. */
  void leave(long last, long next) {
    pass(Long.MAX_VALUE, next);
    if (unexplainedIn == 0) {
      continues(last + 1);
    }
  }

  /** Ends the page. */
  void end() {
    continues(request.to());
  }

  private void pass(long position, long next) {
    for (; passed < unexplained.length && unexplained[passed] < position; passed++) {
      crossed(next);
    }
  }

  private void continues(long offset) {
    long to = Math.min(offset, request.to());
    if (expected != NONE && to > expected) {
      page.lost(expected, to);
      if (unexplainedIn != 0) {
        damage.skipped(unexplainedIn, request, expected, to);
      }
    }
    expected = NONE;
  }
}
