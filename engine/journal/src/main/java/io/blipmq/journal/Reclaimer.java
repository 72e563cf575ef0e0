package io.blipmq.journal;

import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.IndexWriter;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.Reclaimed;
import io.blipmq.journal.segment.SegmentIndexes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Deletes segments that are no longer needed: those before the second-to-last checkpoint whose
 * messages are all settled or removed. It also evicts history that takes too much space. One pass
 * is a <i>round</i>. For each kept segment it remembers the partitions that still need it (its
 * <i>pins</i>), and does not scan the segment again while they do. Reading thread only.
 */
final class Reclaimer {
  private static final Logger LOG = Logger.of(Reclaimer.class);

  /** The maximum number of pins that are reported and remembered for a segment. */
  private static final int MAX_PINS = 64;

  /** Beyond this many remembered pins in total, each segment remembers only one. */
  private static final int MAX_REMEMBERED = 16_384;

  private final JournalContext context;
  private final SegmentIndexes indexes;
  private final SpaceLimit space;
  private final Snapshots snapshots;
  private final Consumer<IOException> syncFailed;
  private final Reclaimed reclaimed;

  /** The pins of each segment, from its last scan. */
  private final Map<Long, Held> kept = new HashMap<>();

  private int remembered;

  /** The needs for the round that is queued; null if none is. */
  private final AtomicReference<@Nullable LogNeeds> waiting = new AtomicReference<>();

  /** A segment's strongest need, and some or all of the pins that have it. */
  private record Held(LogNeeds.Need need, List<LogNeeds.Pin> pins) {
    static final Held BY_NOBODY = new Held(LogNeeds.Need.NONE, List.of());
  }

  /** Calls {@code syncFailed} once, on the reading thread, if a sync fails. */
  Reclaimer(
      JournalContext context,
      SegmentIndexes indexes,
      SpaceLimit space,
      Snapshots snapshots,
      Consumer<IOException> syncFailed) {
    this.context = context;
    this.indexes = indexes;
    this.space = space;
    this.snapshots = snapshots;
    this.syncFailed = syncFailed;
    reclaimed = new Reclaimed(context.disk(), context.log());
  }

  /** Schedules a round on the reading thread, unless one is already queued. */
  void submit(LogNeeds needs, ReadingThread thread) {
    if (waiting.getAndSet(needs) != null) {
      return;
    }
    thread.submit(
        new ReadingThread.Task() {
          @Override
          public void run() {
            LogNeeds latest = waiting.getAndSet(null);
            if (latest != null) {
              Reclaimer.this.run(latest);
            }
          }

          @Override
          public void refuse() {
            // No caller waits for the round, and the next startup reclaims anyway.
            waiting.set(null);
          }
        });
  }

  private void run(LogNeeds needs) {
    List<LogNeeds.Pin> pins = new ArrayList<>();
    try {
      reclaim(needs, pins);
    } catch (IOException | RuntimeException | Error e) {
      LOG.error("event=journal_reclaim_failed folder={}", context.disk().place(), e);
    }
    context.reserve().keep();
    try {
      needs.pinned(List.copyOf(pins));
      space.heldBy(space.isShort() ? needs.heaviest(pins) : "");
    } catch (RuntimeException | Error e) {
      LOG.error("event=journal_listener_failed told=pins", e);
    }
  }

  private void reclaim(LogNeeds needs, List<LogNeeds.Pin> pins) throws IOException {
    long fallback = context.checkpoints().fallback(context.syncer().syncedId());
    reclaimed.forgetBefore(fallback);
    List<Long> segments = context.log().sealed();
    forgetOthers(segments);
    List<Long> gone = new ArrayList<>();
    List<Long> history = new ArrayList<>();
    long unneeded = 0;
    for (long id : segments) {
      LogSegments.View segment = context.log().view(id);
      if (segment == null || segment.index() != null) {
        continue;
      }
      Held held = held(segment, needs);
      switch (held.need()) {
        case REQUIRED -> pins.addAll(held.pins());
        case HISTORY, UNREAD_HISTORY -> history.add(id);
        case NONE -> {
          if (id < fallback) {
            gone.add(id);
          } else {
            unneeded += context.log().bytes(id);
          }
        }
      }
    }
    long historyBytes = history.stream().mapToLong(context.log()::bytes).sum();
    space.found(unneeded, historyBytes);
    evict(history, historyBytes - space.maxHistoryBytes(context.disk().freeBytes()), needs);
    List<Long> free = snapshots.notHeld(gone, space.isShort());
    if (!free.isEmpty() && sync()) {
      // A snapshot may have been taken during the sync. The monitor prevents one during the
      // deletion.
      synchronized (snapshots) {
        delete(snapshots.notHeld(free, space.isShort()));
      }
    }
  }

  /**
   * Evicts {@code tooMuch} bytes of history: first messages that were read, and the oldest first.
   * The segments are deleted in a later round, once the log has the engine's records of the
   * eviction.
   */
  private void evict(List<Long> history, long tooMuch, LogNeeds needs) throws IOException {
    history.sort(
        Comparator.comparing((Long id) -> kept.getOrDefault(id, Held.BY_NOBODY).need())
            .thenComparing(Comparator.naturalOrder()));
    long left = tooMuch;
    for (long id : history) {
      LogSegments.View segment = context.log().view(id);
      if (left <= 0 || segment == null) {
        return;
      }
      if (look(segment, needs).need() != LogNeeds.Need.REQUIRED) {
        left -= context.log().bytes(id);
        indexes.partitions(
            segment,
            (topic, partition, first, last) -> {
              needs.evict(topic, partition, last);
              return true;
            });
      }
    }
  }

  /**
   * Syncs the records that make segments unneeded: settlements, dead letters, and messages that
   * consumers published in turn. A power cut must not lose those but keep the deletion.
   */
  private boolean sync() {
    if (context.syncer().hasFailed()) {
      return false;
    }
    try {
      context.syncer().sync();
      return true;
    } catch (IOException e) {
      syncFailed.accept(e);
      return false;
    }
  }

  private void delete(List<Long> segments) throws IOException {
    if (segments.isEmpty()) {
      return;
    }
    // On a completely full disk, creating the Reclaimed marker file may need a free block.
    IndexWriter.discard(context.disk(), segments.getFirst());
    reclaimed.note(segments);
    long freed = 0;
    for (long id : segments) {
      freed += context.log().bytes(id);
      delete(id);
    }
    reclaimed.gone(segments);
    context.disk().syncFolder();
    LOG.info("event=journal_reclaimed segments={} bytes={}", segments.size(), freed);
  }

  private void delete(long id) throws IOException {
    context.disk().delete(SegmentDescriptor.name(id));
    IndexWriter.discard(context.disk(), id);
    context.log().remove(id);
    remember(id, Held.BY_NOBODY);
  }

  /** Returns a segment's pins. Scans it again if the remembered ones no longer hold. */
  private Held held(LogSegments.View segment, LogNeeds needs) throws IOException {
    Held before = kept.getOrDefault(segment.firstId(), Held.BY_NOBODY);
    List<LogNeeds.Pin> still =
        before.pins().stream().filter(pin -> need(pin, needs) == before.need()).toList();
    boolean holds =
        before.need() == LogNeeds.Need.REQUIRED
            ? !still.isEmpty()
            : !still.isEmpty() && still.size() == before.pins().size();
    return holds ? new Held(before.need(), still) : look(segment, needs);
  }

  private Held look(LogSegments.View segment, LogNeeds needs) throws IOException {
    long id = segment.firstId();
    long bytes = context.log().bytes(id);
    int others = remembered - kept.getOrDefault(id, Held.BY_NOBODY).pins().size();
    int max = others < MAX_REMEMBERED ? MAX_PINS : 1;
    List<LogNeeds.Pin> found = new ArrayList<>();
    LogNeeds.Need[] highest = {LogNeeds.Need.NONE};
    indexes.partitions(
        segment,
        (topic, partition, first, last) -> {
          LogNeeds.Need need = needs.need(topic, partition, first, last);
          if (need.compareTo(highest[0]) > 0) {
            highest[0] = need;
            found.clear();
          }
          if (need == highest[0] && need != LogNeeds.Need.NONE && found.size() < max) {
            found.add(new LogNeeds.Pin(id, topic, partition, first, last, bytes));
          }
          return need != LogNeeds.Need.REQUIRED || found.size() < max;
        });
    Held held = new Held(highest[0], List.copyOf(found));
    remember(id, held);
    return held;
  }

  private static LogNeeds.Need need(LogNeeds.Pin pin, LogNeeds needs) {
    return needs.need(pin.topic(), pin.partition(), pin.firstOffset(), pin.lastOffset());
  }

  private void remember(long id, Held held) {
    Held old = held.pins().isEmpty() ? kept.remove(id) : kept.put(id, held);
    remembered += held.pins().size() - (old == null ? 0 : old.pins().size());
  }

  /** Forgets the pins of other segments: a rolled-back one may be recreated with other messages. */
  private void forgetOthers(List<Long> segments) {
    Set<Long> there = new HashSet<>(segments);
    for (long id : List.copyOf(kept.keySet())) {
      if (!there.contains(id)) {
        remember(id, Held.BY_NOBODY);
      }
    }
  }
}
