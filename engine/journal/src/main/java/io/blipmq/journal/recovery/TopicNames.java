package io.blipmq.journal.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.core.port.BytePages;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.segment.SegmentAudit;
import java.util.Locale;
import java.util.Optional;

/** Maps topic numbers to names, for log and error messages. Thread-safe. */
public final class TopicNames {
  private final BytePages names = new BytePages();

  /** Updates the names if the record creates or deletes a topic. */
  public void see(LogRecord record) {
    if (record instanceof LogRecord.TopicCreated created) {
      put(created);
    } else if (record instanceof LogRecord.TopicDeleted deleted) {
      remove(deleted);
    }
  }

  private synchronized void put(LogRecord.TopicCreated created) {
    names.put(created.topic(), created.name().getBytes(UTF_8));
  }

  private synchronized void remove(LogRecord.TopicDeleted deleted) {
    names.remove(deleted.topic());
  }

  synchronized boolean knows(int topic) {
    return names.get(topic) != null;
  }

  /** Describes lost offsets in a user's terms; empty if their topic does not exist any more. */
  synchronized Optional<String> describe(SegmentAudit.Range lost) {
    if (lost.topic() == LogRecord.Publish.ERRORS) {
      return Optional.of("error texts of failed attempts");
    }
    return Optional.ofNullable(names.get(lost.topic()))
        .map(name -> UTF_8.decode(name).toString())
        .map(name ->
            lost.partition() == LogRecord.Delay.PARTITION
                ? "delayed messages of " + name
                : String.format(
                    Locale.ROOT,
                    "%s partition %d offsets %d to %d",
                    name,
                    lost.partition(),
                    lost.first(),
                    lost.last()));
  }
}
