package io.blipmq.gateway.http.api;

import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.api.internal.IdMarks;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * Leaves a nonce only to those delayed jobs that would otherwise share an id: equal ones of the
 * same millisecond. A Java worker of release 1.0.0 ignores the nonce, so it computes the producer's
 * id only for a job without one. Any thread.
 */
final class EqualJobs {
  static final int REMEMBERED = 2048;

  private record Id(long createdMillis, long fingerprint) {}

  private final SequencedSet<Id> recent = new LinkedHashSet<>();

  /** The latest creation time of an id that is no longer remembered. */
  private long forgottenMillis = Long.MIN_VALUE;

  /** Removes a job's nonce, or marks it if another job may have the id without it. */
  Message identify(Message job) {
    String nonce = job.headers().getOrNull(JobId.NONCE);
    if (nonce == null) {
      return job;
    }
    return isFirst(new Id(job.createdMillis(), JobId.alias(job)))
        ? job.toBuilder().headers(job.headers().without(JobId.NONCE)).build()
        : job.toBuilder().header(JobId.NONCE, IdMarks.TWIN + nonce).build();
  }

  private synchronized boolean isFirst(Id id) {
    if (id.createdMillis() <= forgottenMillis || !recent.add(id)) {
      return false;
    }
    if (recent.size() > REMEMBERED) {
      forgottenMillis = Math.max(forgottenMillis, recent.removeFirst().createdMillis());
    }
    return true;
  }
}
