package io.blipmq.journal.workload;

import io.blipmq.api.JobStatus.State;

/** Where a stored job is, with the statuses that are true of it. */
enum Phase {
  READY,
  HELD,
  /** The job's dead letter is not stored yet. */
  DYING,
  DONE,
  DEAD,
  DROPPED,
  /** The group's filter or start position excludes the job. */
  EXCLUDED;

  boolean isOpen() {
    return this == READY || this == HELD || this == DYING;
  }

  boolean shows(State state) {
    return switch (this) {
      case READY -> state == State.WAITING || state == State.RETRYING;
      case HELD, DYING -> state == State.RUNNING;
      case DONE -> state == State.DONE;
      case DEAD -> state == State.DEAD;
      case DROPPED -> state == State.DROPPED;
      case EXCLUDED -> state == State.WAITING || state == State.DROPPED || state == State.UNKNOWN;
    };
  }
}
