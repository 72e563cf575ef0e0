package io.blipmq.api;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A page of {@linkplain Admin#jobs a group's jobs}. Only the first page has errors and workers.
 * Immutable.
 */
public final class JobPage {
  private final List<ListedJob> jobs;
  private final Optional<String> next;
  private final Map<String, Integer> errors;
  private final boolean errorsSampled;
  private final Map<String, Integer> workers;

  private JobPage(
      List<ListedJob> jobs,
      Optional<String> next,
      Map<String, Integer> errors,
      boolean errorsSampled,
      Map<String, Integer> workers) {
    this.jobs = List.copyOf(jobs);
    this.next = next;
    this.errors = Collections.unmodifiableMap(new LinkedHashMap<>(errors));
    this.errorsSampled = errorsSampled;
    this.workers = Collections.unmodifiableMap(new LinkedHashMap<>(workers));
  }

  /** Creates a page; for implementations of {@link Admin}. */
  public static JobPage of(
      List<ListedJob> jobs,
      Optional<String> next,
      Map<String, Integer> errors,
      boolean errorsSampled,
      Map<String, Integer> workers) {
    return new JobPage(jobs, next, errors, errorsSampled, workers);
  }

  /**
   * Returns the running and then the retrying jobs by position, then the scheduled ones by time.
   */
  public List<ListedJob> jobs() {
    return jobs;
  }

  /** Returns the argument for {@link JobQuery#withAfter}; empty on the last page. */
  public Optional<String> next() {
    return next;
  }

  /**
   * Returns how many of the group's retrying jobs have each last error, the most frequent first.
   */
  public Map<String, Integer> errors() {
    return errors;
  }

  /** Returns whether so many jobs are retrying that {@link #errors} counts only a sample. */
  public boolean errorsSampled() {
    return errorsSampled;
  }

  /** Returns how many jobs each worker process holds, for the 200 busiest, by name or address. */
  public Map<String, Integer> workers() {
    return workers;
  }
}
