package io.blipmq.api;

import java.time.Duration;
import java.util.Optional;

/** One job of a {@link JobPage}. Immutable. */
public final class ListedJob {
  private final String topic;
  private final String id;
  private final JobStatus status;
  private final Duration age;
  private final Optional<String> key;
  private final Optional<String> worker;

  private ListedJob(
      String topic,
      String id,
      JobStatus status,
      Duration age,
      Optional<String> key,
      Optional<String> worker) {
    this.topic = topic;
    this.id = id;
    this.status = status;
    this.age = age;
    this.key = key;
    this.worker = worker;
  }

  /** Creates an entry; for implementations of {@link Admin}. */
  public static ListedJob of(
      String topic,
      String id,
      JobStatus status,
      Duration age,
      Optional<String> key,
      Optional<String> worker) {
    return new ListedJob(topic, id, status, age, key, worker);
  }

  /** Returns the job's topic. */
  public String topic() {
    return topic;
  }

  /** Returns the job's id, or only its position if the caller may not read it. */
  public String id() {
    return id;
  }

  /** Returns the job's state, attempts, due time and last error. */
  public JobStatus status() {
    return status;
  }

  /** Returns the time since the job was created. */
  public Duration age() {
    return age;
  }

  /** Returns the job's key, cut after 256 characters, if the caller may read it. */
  public Optional<String> key() {
    return key;
  }

  /** Returns the name or address of the worker that holds a running job. */
  public Optional<String> worker() {
    return worker;
  }

  @Override
  public String toString() {
    return id + " " + status;
  }
}
