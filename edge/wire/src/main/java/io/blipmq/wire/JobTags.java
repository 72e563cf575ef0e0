package io.blipmq.wire;

import io.blipmq.api.JobStatus;
import java.time.Instant;
import java.util.Arrays;

/** Converts a job's status to tags and back. Stateless. */
final class JobTags {
  private JobTags() {}

  static Tags of(JobStatus status) {
    return status
        .result()
        .map(AdminTags::encoded)
        .orElse(Tags.NONE)
        .with("status", status.state().text())
        .with("attempts", status.attempts())
        .with("due_ms", status.due().map(due -> Long.toString(due.toEpochMilli())))
        .with("detail", status.detail());
  }

  static JobStatus status(Tags row) {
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
    return row.bytes("message").isPresent() ? status.withResult(AdminTags.message(row)) : status;
  }
}
