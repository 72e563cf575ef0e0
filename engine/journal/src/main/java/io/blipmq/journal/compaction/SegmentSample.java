package io.blipmq.journal.compaction;

import io.blipmq.core.port.LogNeeds;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.format.StoredMessageDecoder;
import io.blipmq.journal.segment.RecordView;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * The messages at {@value #POINTS} positions that are spread over a segment. Each stands for an
 * equal share of the segment's bytes, so asking the engine about them estimates how much of the
 * segment is needed, without reading it again. Positions outside any message have no point.
 * Immutable.
 */
record SegmentSample(List<Point> points) {
  static final int POINTS = 64;

  record Point(int topic, int partition, long offset) {}

  /**
   * Reads a sample. The positions are random within their shares, so that they do not fall in step
   * with regular traffic.
   *
   * @param blocks the position of the first record with messages in each block
   */
  static SegmentSample read(SegmentReader reader, long segment, long[] blocks) throws IOException {
    var random = new SplittableRandom(segment);
    double share = (double) (reader.size() - SegmentDescriptor.HEADER_BYTES) / POINTS;
    long[] positions = new long[POINTS];
    Arrays.setAll(
        positions,
        i -> SegmentDescriptor.HEADER_BYTES + (long) ((i + random.nextDouble()) * share));
    List<Point> points = new ArrayList<>();
    var view = new RecordView();
    long at = 0;
    for (long position : positions) {
      int found = Arrays.binarySearch(blocks, position);
      int block = found >= 0 ? found : -found - 2;
      if (block < 0) {
        continue;
      }
      at = Math.max(at, blocks[block]);
      while (at <= position && at < IndexDescriptor.blockEnd(blocks[block])) {
        int bytes = reader.record(at, segment, Long.MAX_VALUE);
        if (bytes == 0) {
          break;
        }
        ByteBuffer record = reader.bytes(at, bytes);
        if (at + bytes > position && view.on(record)) {
          addPoints(view, record, at, positions, points);
        }
        at += bytes;
      }
    }
    return new SegmentSample(List.copyOf(points));
  }

  /** Adds a point for each position within the record that begins at {@code at}. */
  private static void addPoints(
      RecordView view, ByteBuffer record, long at, long[] positions, List<Point> points) {
    long base = at - record.position();
    record.position(record.position() + view.messages());
    long next = view.first();
    try {
      for (long position : positions) {
        if (position >= at && position < base + record.limit()) {
          for (; next < view.end() && base + record.position() <= position; next++) {
            StoredMessageDecoder.skip(record);
          }
          points.add(new Point(view.topic(), view.partition(), Math.max(view.first(), next - 1)));
        }
      }
    } catch (MalformedRecordException | BufferUnderflowException e) {
      // A reader or a copy of these messages reports the damage.
    }
  }

  /** Asks the engine about each point, and groups the points by its answers. */
  Map<LogNeeds.Need, List<Point>> byNeed(LogNeeds needs) {
    return points.stream()
        .collect(
            Collectors.groupingBy(point ->
                needs.need(point.topic(), point.partition(), point.offset(), point.offset())));
  }
}
