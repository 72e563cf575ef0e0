package io.blipmq.journal.compaction;

import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An estimate of what a sealed segment is needed for. Without a sample, the whole segment counts as
 * needed, and is never compacted. Immutable.
 */
public final class SegmentUsage {
  private final long id;
  private final long bytes;
  private final LogNeeds.Need need;
  private final @Nullable Map<LogNeeds.Need, List<SegmentSample.Point>> points;

  /** Describes a segment by its size with its index, and the strongest need for its messages. */
  public SegmentUsage(long id, long bytes, LogNeeds.Need need) {
    this(id, bytes, need, null);
  }

  SegmentUsage(
      long id,
      long bytes,
      LogNeeds.Need need,
      @Nullable Map<LogNeeds.Need, List<SegmentSample.Point>> points) {
    this.id = id;
    this.bytes = bytes;
    this.need = need;
    this.points = points;
  }

  public long id() {
    return id;
  }

  public long bytes() {
    return bytes;
  }

  public LogNeeds.Need need() {
    return need;
  }

  boolean isSampled() {
    return points != null;
  }

  List<SegmentSample.Point> points(LogNeeds.Need of) {
    return points == null ? List.of() : points.getOrDefault(of, List.of());
  }

  Stream<SegmentSample.Point> history() {
    return Stream.concat(
        points(LogNeeds.Need.HISTORY).stream(), points(LogNeeds.Need.UNREAD_HISTORY).stream());
  }

  /** Returns the bytes for which a number of points stand. */
  long bytesOf(long pointCount) {
    return bytes * pointCount / SegmentSample.POINTS;
  }

  /** Returns the bytes that compaction would keep. */
  long liveBytes() {
    if (need == LogNeeds.Need.NONE) {
      return 0;
    }
    return isSampled() ? bytesOf(points(LogNeeds.Need.REQUIRED).size() + history().count()) : bytes;
  }

  /**
   * Returns the likely size of a copy. A sample can miss what is smaller than one of its points.
   */
  public long copyBytes() {
    return liveBytes() + bytesOf(1);
  }

  /** Returns the required bytes of a pin's topic: its delayed messages, or else the others. */
  public long requiredBytes(LogNeeds.Pin pin) {
    return isSampled()
        ? bytesOf(
            points(LogNeeds.Need.REQUIRED).stream()
                .filter(point ->
                    point.topic() == pin.topic()
                        && (point.partition() == LogRecord.Delay.PARTITION) == pin.isDelayed())
                .count())
        : bytes;
  }

  /**
   * Returns the bytes that compaction would free; 0 if more than a share of the segment is needed.
   */
  long garbageBytes(double maxLiveShare) {
    long live = liveBytes();
    return live <= bytes * maxLiveShare ? bytes - live : 0;
  }
}
