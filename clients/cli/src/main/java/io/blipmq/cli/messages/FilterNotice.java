package io.blipmq.cli.messages;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.internal.FilterConflicts;
import java.util.Optional;

/** Tells a consumer that has joined a group that the group had another filter. Stateless. */
final class FilterNotice {
  private FilterNotice() {}

  /** Returns nothing if the filters agree, or if the broker does not say. */
  static Optional<String> of(BlipMQ broker, String pattern, String group) {
    try {
      if (!(broker.topics() instanceof FilterConflicts conflicts)) {
        return Optional.empty();
      }
      return conflicts
          .filterConflict(pattern, group)
          .map(conflict ->
              "--filter applies to the whole group, which settles the messages that do not match. "
                  + conflict
                  + " To only look, use --from earliest without --group; `blipmq seek` brings"
                  + " skipped messages back.");
    } catch (BlipException unanswered) {
      return Optional.empty();
    }
  }
}
