package io.blipmq.api;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * A handle for a published message that reports its status and result. Get one from {@link
 * BlipMQ#enqueue}, or from {@link BlipMQ#job} with a stored id. Immutable.
 */
public final class Job {
  private static final long FIRST_PAUSE_NANOS = 2_000_000;
  private static final long MAX_PAUSE_NANOS = 500_000_000;

  private final Admin admin;
  private final String topic;
  private final String id;

  Job(Admin admin, String topic, String id) {
    this.admin = admin;
    this.topic = topic;
    this.id = id;
  }

  /** Returns the topic that the job was published to. */
  public String topic() {
    return topic;
  }

  /** Returns the job's id. It is unique within the topic, and valid in every language. */
  public String id() {
    return id;
  }

  /** Asks the broker for the job's status. If several groups read it, the slowest one counts. */
  public JobStatus status() {
    return admin.jobStatus(topic, id, "");
  }

  /**
   * Waits until the job has ended, and returns its status with the result or the worker's error.
   *
   * @throws BlipException.TimedOut if the job has not ended within the timeout
   */
  public JobStatus await(Duration timeout) throws InterruptedException {
    JobStatus status = admin.awaitJob(topic, id, "", timeout);
    if (!status.state().hasEnded()) {
      throw new BlipException.TimedOut(
          "job %s of topic %s is still %s after %s"
              .formatted(id, topic, status, Units.text(timeout)));
    }
    return status;
  }

  /** Cancels the job in all groups; see {@link Admin#cancelJob}. */
  public Cancellation cancel() {
    return admin.cancelJob(topic, id, "");
  }

  /** Ends the job's backoff or delay; see {@link Admin#retryJob}. */
  public boolean retryNow() {
    return admin.retryJob(topic, id, "");
  }

  /** Asks for a status until the job has ended or the timeout has passed. */
  static JobStatus poll(Supplier<JobStatus> source, Duration timeout) throws InterruptedException {
    long began = System.nanoTime();
    for (long pause = FIRST_PAUSE_NANOS; ; pause = Math.min(pause * 3 / 2, MAX_PAUSE_NANOS)) {
      JobStatus status = source.get();
      long left = TimeUnit.NANOSECONDS.convert(timeout) - (System.nanoTime() - began);
      if (status.state().hasEnded() || left <= 0) {
        return status;
      }
      TimeUnit.NANOSECONDS.sleep(Math.min(pause, left));
    }
  }

  @Override
  public String toString() {
    return "Job[" + id + " of " + topic + "]";
  }
}
