package io.blipmq.api;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Selects a page of {@linkplain Admin#jobs a group's jobs}. Immutable. */
public final class JobQuery {
  /** The states that are listed, in the order of the listing. */
  public static final List<JobStatus.State> STATES =
      List.of(JobStatus.State.RUNNING, JobStatus.State.RETRYING, JobStatus.State.SCHEDULED);

  /** The largest page. */
  public static final int MAX_JOBS = 200;

  private final @Nullable String status;
  private final String after;
  private final int max;

  private JobQuery(@Nullable String status, String after, int max) {
    this.status = status;
    this.after = after;
    this.max = max;
  }

  /** Selects the first 50 jobs. */
  public static JobQuery all() {
    return new JobQuery(null, "", 50);
  }

  /** Selects only the jobs in one of the {@link #STATES}. */
  public JobQuery withStatus(JobStatus.State state) {
    return withStatus(state.text());
  }

  /** Selects only the jobs that are {@code running}, {@code retrying} or {@code scheduled}. */
  public JobQuery withStatus(String status) {
    if (STATES.stream().noneMatch(state -> state.text().equals(status))) {
      throw new BlipException.InvalidRequest(
          "status is \"%.64s\"; use running, retrying or scheduled".formatted(status));
    }
    return new JobQuery(status, after, max);
  }

  /** Sets the size of a page, from 1 to {@value #MAX_JOBS}. The broker may return fewer jobs. */
  public JobQuery withMax(int max) {
    if (max < 1 || max > MAX_JOBS) {
      throw new BlipException.InvalidRequest("the limit is " + max + "; use 1 to " + MAX_JOBS);
    }
    return new JobQuery(status, after, max);
  }

  /** Selects the next page, given the previous page's {@link JobPage#next}. */
  public JobQuery withAfter(String next) {
    return new JobQuery(status, next, max);
  }

  /** Returns the selected status; empty for all. */
  public Optional<String> status() {
    return Optional.ofNullable(status);
  }

  /** Returns where the page begins; an empty string for the first page. */
  public String after() {
    return after;
  }

  /** Returns the size of a page. */
  public int max() {
    return max;
  }
}
