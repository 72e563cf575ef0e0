package io.blipmq.wire;

import io.blipmq.api.Cancellation;
import io.blipmq.api.JobStatus;
import java.time.Instant;
import java.util.Arrays;

/** Converts a job's status to tags and back. Stateless. */
public final class JobTags {
  /**
   * The operation that answers like {@code job.status}, once the job has ended or the wait is over.
   */
  public static final String AWAIT = "job.await";

  /** The longest wait of one {@link #AWAIT}. */
  public static final long MAX_WAIT_MILLIS = 60_000;

  private JobTags() {}

  /** Returns how long an {@link #AWAIT} waits. */
  public static long waitMillis(Tags arguments) {
    return Math.clamp(arguments.requireNumber("wait_ms"), 0, MAX_WAIT_MILLIS);
  }

  /** Encodes a status. */
  public static Tags of(JobStatus status) {
    return status
        .result()
        .map(AdminTags::encoded)
        .orElse(Tags.NONE)
        .with("status", status.state().text())
        .with("attempts", status.attempts())
        .with("due_ms", status.due().map(due -> Long.toString(due.toEpochMilli())))
        .with("detail", status.detail())
        .with("last_error", status.lastError())
        .with(
            "last_failed_ms", status.lastFailed().map(time -> Long.toString(time.toEpochMilli())));
  }

  static Tags of(Cancellation outcome) {
    return Tags.NONE.with("outcome", outcome.text());
  }

  static Cancellation cancellation(Tags row) {
    return Arrays.stream(Cancellation.values())
        .filter(known -> known.text().equals(row.require("outcome")))
        .findFirst()
        .orElse(Cancellation.MAY_HAVE_STARTED);
  }

  static Tags retried(boolean retried) {
    return Tags.NONE.with("retried", retried ? 1 : 0);
  }

  /** Decodes a status. */
  public static JobStatus status(Tags row) {
    JobStatus.State state =
        Arrays.stream(JobStatus.State.values())
            .filter(known -> known.text().equals(row.require("status")))
            .findFirst()
            .orElse(JobStatus.State.UNKNOWN);
    JobStatus status =
        JobStatus.of(state)
            .withAttempts(AdminTags.integer(row.requireNumber("attempts")))
            .withDetail(row.text("detail").orElse(""));
    status = row.number("due_ms").map(Instant::ofEpochMilli).map(status::withDue).orElse(status);
    if (row.number("last_failed_ms").isPresent()) {
      status =
          status.withLastError(
              row.text("last_error").orElse(""),
              Instant.ofEpochMilli(row.requireNumber("last_failed_ms")));
    }
    return row.bytes("message").isPresent() ? status.withResult(AdminTags.message(row)) : status;
  }
}
