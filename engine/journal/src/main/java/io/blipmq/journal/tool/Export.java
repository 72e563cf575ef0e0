package io.blipmq.journal.tool;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.segment.Finding;
import java.util.List;
import java.util.Objects;

/** Passes the messages of scanned records to a {@link MessageVisitor}. Not thread-safe. */
final class Export implements ScanVisitor {
  private final LogState state;
  private final boolean unsettledOnly;
  private final MessageVisitor visitor;

  Export(LogState state, boolean unsettledOnly, MessageVisitor visitor) {
    this.state = state;
    this.unsettledOnly = unsettledOnly;
    this.visitor = visitor;
  }

  @Override
  public boolean record(FoundRecord found) {
    if (!(found.content() instanceof FoundRecord.Content.Stored(LogRecord record))) {
      return true;
    }
    return switch (record) {
      case LogRecord.Publish publish ->
          show(publish.topic(), publish.partition(), publish.firstOffset(), publish.messages());
      case LogRecord.Release release ->
          show(release.topic(), release.partition(), release.offset(), List.of(release.message()));
      case LogRecord.Delay delay -> delayed(delay);
      default -> true;
    };
  }

  private boolean show(int topic, int partition, long firstOffset, List<Message> messages) {
    for (int i = 0; i < messages.size(); i++) {
      String name = wanted(topic, messages.get(i));
      long offset = firstOffset + i;
      boolean shown =
          !name.isEmpty()
              && !state.isPurged(topic, partition, offset)
              && (!unsettledOnly || state.isUnsettled(name, topic, partition, offset));
      if (shown && !visitor.message(name, partition, offset, messages.get(i))) {
        return false;
      }
    }
    return true;
  }

  private boolean delayed(LogRecord.Delay delay) {
    String name = wanted(delay.topic(), delay.message());
    boolean shown =
        !name.isEmpty()
            && (!unsettledOnly || state.isUnsettled(name, delay.topic(), 0, Long.MAX_VALUE))
            && state.takeDelayed(delay.delayed());
    return !shown || visitor.delayed(name, delay.dueMillis(), delay.message());
  }

  /** Returns the name that a message was published to, or an empty string if it is not wanted. */
  private String wanted(int topic, Message message) {
    return topic == LogRecord.Publish.ERRORS
        ? ""
        : state
            .liveTopic(topic)
            .map(own -> Objects.requireNonNullElse(message.nameOrNull(), own))
            .filter(visitor::wants)
            .orElse("");
  }

  @Override
  public void damage(Finding finding) {
    visitor.damage(finding);
  }
}
