package io.blipmq.journal.tool;

import io.blipmq.api.TopicOptions;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.DefinitionCopy;
import io.blipmq.journal.segment.Finding;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Reads the segments of a folder one after another. One thread. */
final class FolderReader {
  private final OfflineFolder folder;
  private final List<Long> segments;

  FolderReader(OfflineFolder folder) throws IOException {
    this.folder = folder;
    segments = folder.segments();
  }

  List<Long> segments() {
    return segments;
  }

  long totalBytes() throws IOException {
    long total = 0;
    for (long segment : segments) {
      total += folder.size(segment);
    }
    return total;
  }

  /** Visits the records in a range of ids, and any damage met, until the visitor returns false. */
  void read(long fromId, long toId, ScanVisitor visitor, Progress progress) throws IOException {
    var range = new Range(fromId, toId, visitor);
    long done = 0;
    long total = totalBytes();
    for (int i = 0; i < segments.size() && !range.over; i++) {
      long segment = segments.get(i);
      boolean before = i + 1 < segments.size() && segments.get(i + 1) <= fromId;
      if (segment > toId) {
        return;
      }
      range.last = i == segments.size() - 1;
      range.compacted = CompactedHeader.read(folder.disk(), segment).isPresent();
      if (!before) {
        progress.at(done, total);
        var ignored = folder.scan(segment, range);
      }
      done += folder.size(segment);
    }
    progress.at(total, total);
  }

  /**
   * Builds the log's state from the newest complete checkpoint on, as the broker's recovery does.
   */
  LogState state(Optional<String> group, Progress progress) throws IOException {
    for (int i = segments.size() - 1; i > 0; i--) {
      Optional<Long> checkpoint = checkpoint(segments.get(i));
      if (checkpoint.isPresent()) {
        var learner = new Learner(group, checkpoint.get(), definitions(segments.get(i)));
        read(segments.get(i), Long.MAX_VALUE, learner, progress);
        if (learner.complete) {
          return learner.state;
        }
      }
    }
    var learner = new Learner(group, 0, definitions(0));
    read(0, Long.MAX_VALUE, learner, progress);
    return learner.state;
  }

  private DefinitionCopy definitions(long fromId) throws IOException {
    return new DefinitionCopy(DefinitionCopy.read(folder.disk()), fromId);
  }

  /** Returns the number of the checkpoint that begins the segment, if one does. */
  Optional<Long> checkpoint(long segment) throws IOException {
    var first = new First();
    var ignored = folder.scan(segment, first);
    return first.record instanceof FoundRecord.Content.Stored(LogRecord.CheckpointBegin begin)
        ? Optional.of(begin.number())
        : Optional.empty();
  }

  /** Forwards the records in a range of ids. */
  private static final class Range implements ScanVisitor {
    private final long from;
    private final long to;
    private final ScanVisitor visitor;
    private boolean over;

    /** Whether this is the last segment, whose end may be torn. */
    private boolean last;

    /** Whether the segment is compacted, so that later segments may have lower ids. */
    private boolean compacted;

    Range(long from, long to, ScanVisitor visitor) {
      this.from = from;
      this.to = to;
      this.visitor = visitor;
    }

    @Override
    public boolean record(FoundRecord record) {
      if (compacted && record.id() > to) {
        return false;
      }
      over |= record.id() > to;
      if (!over && record.id() >= from) {
        over = !visitor.record(record);
      }
      return !over;
    }

    @Override
    public void damage(Finding finding) {
      if (!last || finding.kind() != Finding.Kind.END) {
        visitor.damage(finding);
      }
    }
  }

  /** Builds a {@link LogState} from the records. */
  private static final class Learner implements ScanVisitor {
    private final LogState state;
    private final long checkpoint;
    private final DefinitionCopy copy;
    private boolean complete;
    private long nextId;
    private boolean afterLoss;

    Learner(Optional<String> group, long checkpoint, DefinitionCopy copy) {
      this.copy = copy;
      nextId = checkpoint == 0 ? 1 : Long.MAX_VALUE;
      state = new LogState(group);
      this.checkpoint = checkpoint;
    }

    @Override
    public boolean record(FoundRecord record) {
      if (record.content() instanceof FoundRecord.Content.Gap) {
        return true;
      }
      afterLoss |= record.id() > nextId;
      nextId = record.id() + 1;
      copy.missingBefore(record.id()).forEach(lost -> state.learn(lost.record()));
      if (record.content() instanceof FoundRecord.Content.Stored(LogRecord stored)) {
        if (afterLoss) {
          nameUnknownTopic(stored);
        }
        state.learn(stored);
        complete |= stored instanceof LogRecord.CheckpointEnd(long number) && number == checkpoint;
      }
      return true;
    }

    /**
     * Names a topic after its number if its creation is lost, so that its messages can be exported.
     */
    private void nameUnknownTopic(LogRecord record) {
      int topic =
          switch (record) {
            case LogRecord.Publish publish -> publish.topic();
            case LogRecord.Release release -> release.topic();
            case LogRecord.Delay delay -> delay.topic();
            default -> 0;
          };
      if (topic > 0 && state.topic(topic).isEmpty()) {
        state.learn(new LogRecord.TopicCreated(topic, "#" + topic, TopicOptions.defaults()));
      }
    }

    @Override
    public void damage(Finding finding) {
      // Damage is reported by the pass that visits the records.
    }
  }

  /** Takes the first record. */
  private static final class First implements ScanVisitor {
    private FoundRecord.Content record = new FoundRecord.Content.Gap();

    @Override
    public boolean record(FoundRecord found) {
      record = found.content();
      return false;
    }

    @Override
    public void damage(Finding finding) {
      // A checkpoint whose beginning cannot be read does not count.
    }
  }
}
