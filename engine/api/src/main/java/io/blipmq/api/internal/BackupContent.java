package io.blipmq.api.internal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/**
 * The checked files of a backup, which say whether it may take the place of an earlier one.
 * Immutable.
 */
final class BackupContent {
  private final OptionalLong identity;
  private final NavigableMap<Long, Segment> segments;
  private final Set<String> names;

  private record Segment(Path file, RecordCheck records) {
    /** Returns the positions at which records are lost, or may be. */
    Set<Long> holes() {
      Set<Long> holes = new HashSet<>(records.gaps());
      if (records.isDamaged() || records.endsInZeros()) {
        holes.add(records.end());
      }
      return holes;
    }
  }

  private BackupContent(Set<String> names, NavigableMap<Long, Segment> segments) {
    this.names = names;
    this.segments = segments;
    identity = JournalMarker.IDENTITY.find(names);
  }

  /**
   * Checks the records of a backup's files.
   *
   * @param checked the files that need no second check; this adds the others
   */
  static BackupContent read(List<Path> files, Map<Path, RecordCheck> checked) throws IOException {
    Set<String> names = new HashSet<>();
    NavigableMap<Long, Segment> segments = new TreeMap<>();
    for (Path file : files) {
      String name = String.valueOf(file.getFileName());
      names.add(name);
      if (name.endsWith(".wal")) {
        RecordCheck known = checked.get(file);
        RecordCheck records = known == null ? RecordCheck.of(file) : known;
        checked.put(file, records);
        segments.put(RecordCheck.firstId(name), new Segment(file, records));
      }
    }
    return new BackupContent(names, segments);
  }

  /** Returns the id of the record before which this journal must never end; 0 if there is none. */
  long lastId() {
    return segments.isEmpty() || newest().records().isCompacted()
        ? 0
        : newest().records().lastDataId();
  }

  /** Describes the first damage, if there is any. */
  Optional<String> damage() {
    return segments.values().stream()
        .filter(this::isDamaged)
        .findFirst()
        .map(one -> damagedAt(one, one.records().end()));
  }

  private static String damagedAt(Segment segment, long position) {
    return "the broker's journal is damaged in " + segment.file().getFileName() + " at " + position;
  }

  /** A power cut can leave zeros in a sealed segment, but a backup ends with a record. */
  private boolean isDamaged(Segment segment) {
    return segment.records().isDamaged()
        || (segment.records().endsInZeros() && segment.equals(newest()));
  }

  /** Says why an earlier backup may hold something that this one has lost; empty if it does not. */
  Optional<String> reasonToKeep(BackupContent earlier) throws IOException {
    if (earlier.segments.isEmpty()) {
      return Optional.empty();
    }
    if (segments.isEmpty()
        || (earlier.identity.isPresent() && !earlier.identity.equals(identity))) {
      return Optional.of("the broker has another journal than the earlier backup");
    }
    Optional<String> damage = damageSince(earlier);
    if (damage.isPresent()) {
      return damage;
    }
    // The nodes of a cluster store the same entries in different files.
    if (identity.equals(earlier.identity)
        && earlier.appliedIndex() > 0
        && appliedIndex() >= earlier.appliedIndex()) {
      return Optional.empty();
    }
    if (lacksEndOf(earlier)) {
      return Optional.of("the broker's journal lacks the last records of the earlier backup");
    }
    return identity.equals(earlier.identity) || sharesSegmentWith(earlier)
        ? Optional.empty()
        : Optional.of("nothing shows that the earlier backup is of the broker's journal");
  }

  private Optional<String> damageSince(BackupContent earlier) throws IOException {
    for (var entry : segments.entrySet()) {
      Segment segment = entry.getValue();
      Set<Long> holes = segment.holes();
      if (segment.records().endsInZeros()
          && hadSegment(segment.records().nextId())
          && segment.records().nextId() > entry.getKey()) {
        holes.remove(segment.records().end());
      }
      Segment before = earlier.segments.get(entry.getKey());
      if (before != null && holes.removeAll(before.holes()) && holes.isEmpty()) {
        uncheckedChange(segment, before).ifPresent(holes::add);
      }
      if (!holes.isEmpty()) {
        return holes.stream().sorted().findFirst().map(position -> damagedAt(segment, position));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the first position at which a segment with old holes differs from its earlier copy. The
   * record check stops at damage, so only the bytes show whether more was lost behind it.
   */
  private static OptionalLong uncheckedChange(Segment now, Segment before) throws IOException {
    boolean sharesDamage =
        before.records().isDamaged() && now.holes().contains(before.records().end());
    if (!sharesDamage && now.records().isCompacted() && !now.records().isDamaged()) {
      // Compaction changes the bytes too.
      return OptionalLong.empty();
    }
    long comparedBytes = sharesDamage ? Files.size(before.file()) : before.records().end();
    long mismatch = Files.mismatch(now.file(), before.file());
    return mismatch < 0 || mismatch >= comparedBytes
        ? OptionalLong.empty()
        : OptionalLong.of(mismatch);
  }

  private boolean hadSegment(long id) {
    return segments.containsKey(id)
        || names.contains(String.format(Locale.ROOT, "%020d.reclaimed", id));
  }

  /**
   * Returns whether this journal ends before the earlier backup, or has other records at its end.
   */
  private boolean lacksEndOf(BackupContent earlier) throws IOException {
    long lastId = earlier.newest().records().nextId() - 1;
    Map.Entry<Long, Segment> holder = segments.floorEntry(lastId);
    if (holder == null
        || holder.getValue().records().isCompacted()
        || holder.getValue().records().nextId() <= lastId) {
      return newest().records().nextId() <= lastId;
    }
    return holder.getValue().records().nextId() > earlier.segments.lastKey()
        && !beginsWith(holder.getValue(), earlier.newest());
  }

  private boolean sharesSegmentWith(BackupContent earlier) throws IOException {
    for (var entry : earlier.segments.descendingMap().entrySet()) {
      Segment now = segments.get(entry.getKey());
      if (now != null && beginsWith(now, entry.getValue())) {
        return true;
      }
    }
    return false;
  }

  private static boolean beginsWith(Segment now, Segment before) throws IOException {
    long mismatch = Files.mismatch(now.file(), before.file());
    return mismatch < 0 || mismatch >= before.records().end();
  }

  private Segment newest() {
    return segments.lastEntry().getValue();
  }

  /** Returns the last Raft entry; 0 unless a cluster wrote the newest segment. */
  private long appliedIndex() {
    return newest().records().appliedIndex();
  }
}
