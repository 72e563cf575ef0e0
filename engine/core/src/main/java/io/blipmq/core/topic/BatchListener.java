package io.blipmq.core.topic;

import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Receives the outcome of a batch. {@link #confirmed} and {@link #refused} apply to all its
 * messages; for a mixed outcome, {@link #answered} is called instead.
 */
public interface BatchListener extends PublishListener {
  /** Reports, in batch order, messages that were stored in several places or partly refused. */
  void answered(List<Run> runs);

  /**
   * Messages with consecutive offsets in one partition, or refused for the same reason.
   *
   * @param refusal null if they were accepted
   * @param text what to do about the refusal; empty if there is none
   * @param duplicate whether the topic had stored them before
   */
  record Run(
      @Nullable ErrorCode refusal,
      String text,
      int partition,
      long firstOffset,
      int count,
      Durability durability,
      boolean duplicate) {

    /** Describes messages that are not duplicates. */
    public Run(
        @Nullable ErrorCode refusal,
        String text,
        int partition,
        long firstOffset,
        int count,
        Durability durability) {
      this(refusal, text, partition, firstOffset, count, durability, false);
    }

    /** Whether another run continues this one. */
    boolean isFollowedBy(Run next) {
      boolean alike =
          refusal == next.refusal && partition == next.partition && durability == next.durability;
      return alike
          && duplicate == next.duplicate
          && (firstOffset == Confirmation.UNKNOWN_OFFSET
              ? next.firstOffset == Confirmation.UNKNOWN_OFFSET
              : firstOffset + count == next.firstOffset);
    }

    Run with(Run next) {
      return new Run(
          refusal, text, partition, firstOffset, count + next.count, durability, duplicate);
    }
  }
}
