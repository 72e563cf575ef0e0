package io.blipmq.api;

import io.blipmq.api.internal.Reasons;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What has become of a published message; see {@link Job#status}. Immutable. */
public final class JobStatus {
  /** The stages of a job. */
  public enum State {
    /** The job is delayed, and not due yet. */
    SCHEDULED,
    /** The job waits for a worker. */
    WAITING,
    /** A worker holds the job. */
    RUNNING,
    /** An attempt has failed, and another will follow. */
    RETRYING,
    /** A worker has acknowledged the job. */
    DONE,
    /** The job was rejected or has used up its attempts. */
    DEAD,
    /** The job expired, or was evicted, purged, filtered or skipped before a worker finished it. */
    DROPPED,
    /** The broker has no such job, or no longer knows how it ended. */
    UNKNOWN;

    /** Returns the name that HTTP and the command line use. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Returns whether the job has stopped. A dead job starts again only if it is resent. */
    public boolean hasEnded() {
      return compareTo(DONE) >= 0;
    }
  }

  private final State state;
  private final int attempts;
  private final @Nullable Instant due;
  private final String detail;
  private final @Nullable Message result;
  private final @Nullable Failure failure;

  private record Failure(String error, Instant time) {}

  private JobStatus(
      State state,
      int attempts,
      @Nullable Instant due,
      String detail,
      @Nullable Message result,
      @Nullable Failure failure) {
    this.failure = failure;
    this.state = state;
    this.attempts = attempts;
    this.due = due;
    this.detail = detail;
    this.result = result;
  }

  /** Returns a status that has only a state. */
  public static JobStatus of(State state) {
    return new JobStatus(state, 0, null, "", null, null);
  }

  /** Returns a copy with the number of deliveries. */
  public JobStatus withAttempts(int attempts) {
    return new JobStatus(state, attempts, due, detail, result, failure);
  }

  /** Returns a copy with the time of the next delivery. */
  public JobStatus withDue(Instant due) {
    return new JobStatus(state, attempts, due, detail, result, failure);
  }

  /** Returns a copy with an explanation. */
  public JobStatus withDetail(String detail) {
    return new JobStatus(state, attempts, due, detail, result, failure);
  }

  /** Returns a copy with the worker's reply. */
  public JobStatus withResult(Message result) {
    return new JobStatus(state, attempts, due, detail, result, failure);
  }

  /** Returns a copy with the error and the time of the last failed attempt. */
  public JobStatus withLastError(String error, Instant time) {
    return new JobStatus(state, attempts, due, detail, result, new Failure(error, time));
  }

  /** Returns the job's stage. */
  public State state() {
    return state;
  }

  /** Returns how often a running, retrying or dead job has been delivered; otherwise 0. */
  public int attempts() {
    return attempts;
  }

  /** Returns when a scheduled or retrying job is delivered next. */
  public Optional<Instant> due() {
    return Optional.ofNullable(due);
  }

  /**
   * Returns why the job is dead, dropped or unknown, or why its result is missing; otherwise an
   * empty string. For a dead job, this is the worker's error if the caller may read it.
   */
  public String detail() {
    return detail;
  }

  /**
   * Returns why the last failed attempt of an unfinished job failed: the worker's error if the
   * caller may read it, and otherwise {@code failed}, {@code deadline} or {@code worker-lost}. A
   * dead job has its error in {@link #detail}.
   */
  public Optional<String> lastError() {
    return Optional.ofNullable(failure).map(Failure::error);
  }

  /** Returns when the attempt of {@link #lastError} failed. */
  public Optional<Instant> lastFailed() {
    return Optional.ofNullable(failure).map(Failure::time);
  }

  /** Returns the worker's reply, if the job is done and its result is kept. */
  public Optional<Message> result() {
    return Optional.ofNullable(result);
  }

  @Override
  public String toString() {
    return detail.isEmpty() ? state.text() : state.text() + ": " + detail;
  }

  /** Returns whether the job was canceled. It is still running until its worker stops. */
  public boolean isCanceled() {
    return state() != State.DEAD && detail().equals(Reasons.CANCELED);
  }
}
