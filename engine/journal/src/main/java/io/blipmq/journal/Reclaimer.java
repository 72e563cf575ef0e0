package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.journal.compaction.CompactionPolicy;
import io.blipmq.journal.compaction.HistoryPolicy;
import io.blipmq.journal.compaction.SegmentUsage;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.SegmentIndexes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Deletes segments that are no longer needed: those before the second-to-last checkpoint whose
 * messages are all settled or removed. It also starts compactions, and evicts history that takes
 * too much space. One pass is a <i>round</i>. For each kept segment it remembers the partitions
 * that still need it (its <i>pins</i>), and does not scan the segment again while they do. Reading
 * thread only.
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
  private final SegmentRemover remover;
  private final Compactor compactor;
  private final ReadingThread thread;
  private final CopyReserve copyReserve;

  /** The pins of each segment, from its last scan. */
  private final Map<Long, Held> kept = new HashMap<>();

  private int remembered;

  /** What deletion and compaction could free, as of the last round. */
  private long garbageBytes;

  /** The needs for the round that is queued; null if none is. */
  private final AtomicReference<@Nullable LogNeeds> waiting = new AtomicReference<>();

  /** A segment's strongest need, and some or all of the pins that have it. */
  private record Held(LogNeeds.Need need, List<LogNeeds.Pin> pins) {
    static final Held BY_NOBODY = new Held(LogNeeds.Need.NONE, List.of());
  }

  Reclaimer(
      JournalContext context,
      SegmentIndexes indexes,
      SpaceLimit space,
      SegmentRemover remover,
      Compactor compactor,
      ReadingThread thread) {
    this.context = context;
    this.indexes = indexes;
    this.space = space;
    this.remover = remover;
    this.compactor = compactor;
    this.thread = thread;
    copyReserve = new CopyReserve(context.disk(), context.reserve(), space.segmentBytes());
  }

  /** Schedules a round on the reading thread, unless one is already queued. */
  void submit(LogNeeds needs) {
    if (waiting.getAndSet(needs) == null) {
      try {
        thread.background(() -> run(Objects.requireNonNull(waiting.getAndSet(null))));
      } catch (OutOfMemoryError e) {
        waiting.set(null);
        throw e;
      }
    }
  }

  private void run(LogNeeds needs) {
    List<LogNeeds.Pin> pins = new ArrayList<>();
    try {
      if (!compactor.isRunning()) {
        copyReserve.keep(context.log().usedBytes());
      }
      reclaim(needs, pins);
    } catch (IOException | RuntimeException | Error e) {
      LOG.error("event=journal_reclaim_failed folder={}", context.disk().place(), e);
    }
    context.reserve().keep();
    try {
      needs.pinned(List.copyOf(pins));
      space.heldBy(space.isShort() ? holder(needs, pins) : "");
    } catch (RuntimeException | Error e) {
      LOG.error("event=journal_listener_failed told=pins", e);
    }
  }

  private String holder(LogNeeds needs, List<LogNeeds.Pin> pins) {
    return garbageBytes > context.log().usedBytes() / 2
        ? "%d bytes of it are not needed, and await compaction or deletion".formatted(garbageBytes)
        : needs.heaviest(pins);
  }

  private void reclaim(LogNeeds needs, List<LogNeeds.Pin> pins) throws IOException {
    long fallback = context.checkpoints().fallback(context.syncer().syncedId());
    remover.tidy(fallback);
    long usedBytes = context.log().usedBytes();
    List<Long> ids = context.log().sealed();
    forgetOthers(ids);
    List<SegmentUsage> segments = new ArrayList<>();
    List<Long> unneeded = new ArrayList<>();
    for (long id : ids) {
      LogSegments.View segment = context.log().view(id);
      if (segment == null || segment.index() != null) {
        continue;
      }
      thread.heartbeat.working();
      Held held = held(segment, needs);
      segments.add(new SegmentUsage(id, context.log().bytes(id), held.need()));
      if (held.need() == LogNeeds.Need.REQUIRED) {
        pins.addAll(held.pins());
      } else if (held.need() == LogNeeds.Need.NONE && id < fallback) {
        unneeded.add(id);
      }
    }
    deleteOnceStored(remover.notHeld(unneeded), needs);
    long freeBytes = context.disk().freeBytes();
    Optional<List<SegmentUsage>> surveyed =
        space.isAmple(freeBytes) ? Optional.of(segments) : compactor.survey(segments, needs);
    if (surveyed.isEmpty()) {
      submit(needs);
      return;
    }
    weigh(pins, surveyed.get());
    makeSpace(surveyed.get(), usedBytes, fallback, freeBytes, needs);
  }

  /** Tells each pin how much of its segment its topic needs. */
  private static void weigh(List<LogNeeds.Pin> pins, List<SegmentUsage> segments) {
    Map<Long, SegmentUsage> byId = new HashMap<>();
    segments.forEach(one -> byId.put(one.id(), one));
    pins.replaceAll(pin ->
        pin.withTopicBytes(Objects.requireNonNull(byId.get(pin.segment())).requiredBytes(pin)));
  }

  /** Evicts the history that takes too much space, and starts a compaction if one is worthwhile. */
  private void makeSpace(
      List<SegmentUsage> segments, long usedBytes, long fallback, long freeBytes, LogNeeds needs)
      throws IOException {
    CompactionPolicy policy = space.compactionPolicy(freeBytes);
    List<SegmentUsage> old = segments.stream().filter(one -> one.id() < fallback).toList();
    Optional<SegmentUsage> cheapest = CompactionPolicy.cheapest(old);
    garbageBytes = CompactionPolicy.maxGarbageBytes(segments);
    boolean fits = true;
    if (isDiskFull() && freeBytes < 2 * space.segmentBytes() && cheapest.isPresent()) {
      fits = compactOnFullDisk(cheapest.get(), freeBytes, needs);
    } else {
      space.lacks(0);
      // Leave half of the free space to the writer.
      long roomBytes = freeBytes / 2;
      List<Long> ids = policy.choose(old, roomBytes).stream().map(SegmentUsage::id).toList();
      if (compactor.mayBegin(ids)) {
        compact(ids, roomBytes, needs);
      }
    }
    boolean compacts =
        fits
            && (cheapest.isEmpty() || !compactor.isFailing())
            && !remover.isAnyHeld(old.stream().map(SegmentUsage::id).toList());
    // Sparing quiet topics relies on compaction, and history must never fill the journal.
    boolean stuck = isDiskFull() || (space.isShort() && compactor.isFailing());
    long yieldingBytes = garbageBytes + HistoryPolicy.sampledBytes(segments);
    long quietBytes = stuck ? 0 : space.maxQuietBytes(freeBytes, yieldingBytes);
    var history = new HistoryPolicy(segments, quietBytes, compacts);
    space.found(
        policy.garbageBytes(segments.subList(old.size(), segments.size())),
        history.bytes(),
        usedBytes - history.freeableBytes());
    history.evict(
        space.historyShareBytes(freeBytes),
        space.sparedBytes(),
        policy,
        new HistoryPolicy.Target(context.log(), indexes, needs));
  }

  /** Compacts one segment in the reserved space; returns false if its copy does not fit. */
  private boolean compactOnFullDisk(SegmentUsage segment, long freeBytes, LogNeeds needs)
      throws IOException {
    long roomBytes = copyReserve.roomBytes(freeBytes);
    boolean fits = compactor.isRunning() || segment.copyBytes() <= roomBytes;
    // The size of the copy is an estimate, so ask for an eighth of the segment more.
    long lacking = segment.copyBytes() + segment.bytes() / 8 - roomBytes;
    space.lacks(fits && !compactor.isFailing() ? 0 : lacking + context.reserve().wantedBytes() / 2);
    List<Long> ids = List.of(segment.id());
    if (compactor.mayBegin(ids) && fits) {
      copyReserve.lend();
      compact(ids, roomBytes, needs);
    }
    return fits;
  }

  private void compact(List<Long> segments, long roomBytes, LogNeeds needs) {
    compactor.begin(
        segments,
        roomBytes,
        needs,
        replaced -> {
          remember(replaced, Held.BY_NOBODY);
          submit(needs);
        });
  }

  private boolean isDiskFull() {
    return context.reserve().isSpent()
        || context.health().failure().orElse(null) instanceof BlipException.StorageFull;
  }

  /**
   * Deletes segments once the log has the changes that made them unneeded. If a single broker's
   * full disk refuses those changes, it deletes anyway, because storing them takes this space.
   */
  private void deleteOnceStored(List<Long> segments, LogNeeds needs) {
    if (segments.isEmpty()) {
      return;
    }
    needs.afterStored(stored -> {
      if (stored || (isDiskFull() && !needs.isReplicated())) {
        thread.background(() -> delete(segments, needs));
      }
    });
  }

  private void delete(List<Long> segments, LogNeeds needs) {
    try {
      if (!remover.sync()) {
        return;
      }
      List<Long> unneeded = new ArrayList<>();
      for (long id : segments) {
        thread.heartbeat.working();
        LogSegments.View segment = context.log().view(id);
        if (segment != null
            && !compactor.uses(id)
            && findPins(segment, needs).need() == LogNeeds.Need.NONE) {
          unneeded.add(id);
        }
      }
      remover.delete(unneeded);
      context.reserve().keep();
    } catch (IOException | RuntimeException | Error e) {
      LOG.error("event=journal_reclaim_failed folder={}", context.disk().place(), e);
    }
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
    if (holds) {
      return new Held(before.need(), still);
    }
    if (before.need() == LogNeeds.Need.REQUIRED && before.pins().size() == MAX_PINS) {
      // A group that catches up finishes the topics in their order, so the next pins come later.
      LogNeeds.Pin last = before.pins().getLast();
      Held later = scan(segment, needs, IndexDescriptor.key(last.topic(), last.partition()));
      if (later.need() == LogNeeds.Need.REQUIRED) {
        remember(segment.firstId(), later);
        return later;
      }
    }
    return findPins(segment, needs);
  }

  private Held findPins(LogSegments.View segment, LogNeeds needs) throws IOException {
    Held held = scan(segment, needs, Long.MIN_VALUE);
    remember(segment.firstId(), held);
    return held;
  }

  /** Returns the pins among the partitions from one key of the index on. */
  private Held scan(LogSegments.View segment, LogNeeds needs, long firstKey) throws IOException {
    long id = segment.firstId();
    long bytes = context.log().bytes(id);
    int others = remembered - kept.getOrDefault(id, Held.BY_NOBODY).pins().size();
    int max = others < MAX_REMEMBERED ? MAX_PINS : 1;
    List<LogNeeds.Pin> found = new ArrayList<>();
    LogNeeds.Need[] highest = {LogNeeds.Need.NONE};
    indexes.partitions(
        segment,
        (topic, partition, first, last) -> {
          if (IndexDescriptor.key(topic, partition) < firstKey) {
            return true;
          }
          LogNeeds.Need need = needs.need(topic, partition, first, last);
          if (need.compareTo(highest[0]) > 0) {
            highest[0] = need;
            found.clear();
          }
          if (need == highest[0] && need != LogNeeds.Need.NONE && found.size() < max) {
            found.add(new LogNeeds.Pin(id, topic, partition, first, last, bytes, bytes));
          }
          return need != LogNeeds.Need.REQUIRED || found.size() < max;
        });
    return new Held(highest[0], List.copyOf(found));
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
