package io.blipmq.server;

import io.blipmq.api.BlipException;
import io.blipmq.core.Broker;
import io.blipmq.core.SegmentHolder;
import io.blipmq.core.explain.Action;
import io.blipmq.core.explain.Amounts;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import io.blipmq.journal.Journal;
import io.blipmq.journal.segment.StoredSegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Says why a segment of the journal is still on the disk. Any thread. */
record SegmentExplainer(Broker broker, Optional<Journal> journal)
    implements Function<String, List<Finding>> {
  @Override
  public List<Finding> apply(String file) {
    StoredSegment segment =
        journal.map(Journal::segments).orElse(List.of()).stream()
            .filter(one -> one.file().equals(file))
            .findFirst()
            .orElseThrow(() ->
                new BlipException.InvalidRequest(
                    "the journal has no segment " + file + "; /api/v1/journal lists its segments"));
    String title = "%s takes %s".formatted(file, Amounts.bytes(segment.bytes()));
    List<Finding> found = new ArrayList<>();
    if (segment.active()) {
      found.add(
          new Finding(
              "segment-active", Severity.INFO, title, "The journal is still writing to it.", ""));
    }
    for (SegmentHolder holder : broker.segmentHolders(Set.of(segment.firstRecord()))) {
      found.add(held(title, holder));
    }
    if (found.isEmpty()) {
      found.add(
          new Finding(
              "segment-kept",
              Severity.INFO,
              title,
              "No group has unsettled messages in it. It is kept for future groups or for"
                  + " the next start, and is deleted automatically when it is too old or space"
                  + " runs low.",
              ""));
    }
    return found;
  }

  private static Finding held(String title, SegmentHolder holder) {
    String group = holder.group().orElse("");
    if (group.isEmpty()) {
      return new Finding(
              "segment-held",
              Severity.INFO,
              title,
              "Topic %s keeps messages in it, because of its retention or as dead letters."
                  .formatted(holder.topic()),
              "Shorten the topic's retention, or resend or discard its dead letters.")
          .about(holder.topic());
    }
    return new Finding(
            "segment-held",
            Severity.INFO,
            title,
            "Group \"%s\" of \"%s\" has unsettled messages in it.".formatted(group, holder.topic()),
            "Consume them, or delete the group if it is no longer needed.")
        .about(holder.topic(), group)
        .with(new Action.ExplainGroup(holder.topic(), group));
  }
}
