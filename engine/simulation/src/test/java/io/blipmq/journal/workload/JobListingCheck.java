package io.blipmq.journal.workload;

import io.blipmq.api.JobPage;
import io.blipmq.api.JobQuery;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.ListedJob;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorld;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Pages through the listing of the group's jobs, and compares it with the model. */
record JobListingCheck(JobQueue queue, SimulationWorld world, Random random) {

  void run() {
    List<ModelJob> delayed = queue.jobs.stream().filter(job -> job.copies.isEmpty()).toList();
    List<ListedJob> rows = readAll();
    SimulationTrace.say("the listing: %s", rows);
    queue.refresh();
    // The copies of a resent job share an id, so those that must be listed choose their rows first.
    for (JobCopy copy :
        queue.copies.stream().sorted(Comparator.comparing(one -> !mustBeListed(one))).toList()) {
      boolean running = copy.may(Phase.HELD);
      boolean cameBack = copy.maxFailures > 0 || copy.postponed || copy.mayHaveBeen(Phase.DYING);
      if (running || copy.may(Phase.READY)) {
        boolean found =
            (running && take(rows, copy, State.RUNNING))
                || (cameBack && !queue.isPastTtl(copy.job) && take(rows, copy, State.RETRYING));
        world.check(found || !mustBeListed(copy), "%s is not listed", copy.job);
      }
    }
    for (ModelJob job : delayed) {
      boolean may = job.message.isDelayed() && !job.forbidden && queue.matches(job);
      boolean must =
          job.stored
              && !job.untracked
              && !job.mayBeCanceled
              && job.dueMillis > world.time().millis() + JobQueue.SLACK_MILLIS
              && !world.time().jumping();
      world.check(
          !may || take(rows, job, List.of(job.delayedId), State.SCHEDULED) || !must,
          "%s is not listed as scheduled",
          job);
    }
    world.check(rows.isEmpty(), "the listing has %s, which are no such jobs or repeats", rows);
  }

  private boolean mustBeListed(JobCopy copy) {
    return copy.is(Phase.HELD) || queue.isBackingOff(copy);
  }

  private List<ListedJob> readAll() {
    List<ListedJob> rows = new ArrayList<>();
    JobQuery query = JobQuery.all().withMax(1 + random.nextInt(20));
    Optional<String> next = Optional.of("");
    while (next.isPresent()) {
      JobPage page =
          world.broker().admin().jobs(queue.pattern, JobQueue.GROUP, query.withAfter(next.get()));
      rows.addAll(page.jobs());
      next = page.next();
    }
    return rows;
  }

  /** A job whose message cannot be read is listed by its position. */
  private boolean take(List<ListedJob> rows, JobCopy copy, State state) {
    return take(rows, copy.job, List.of(copy.id, copy.partition + "-" + copy.offset), state);
  }

  /** Checks and removes a job's row; returns false if it has none in that state. */
  private boolean take(List<ListedJob> rows, ModelJob job, List<String> ids, State state) {
    for (ListedJob row : rows) {
      if (row.topic().equals(job.topic)
          && ids.contains(row.id())
          && row.status().state() == state) {
        String error = row.status().lastError().orElse("");
        world.check(
            !error.contains("error of") || error.equals(job.error()),
            "%s is listed with the %s",
            job,
            error);
        world.check(
            row.key().equals(job.message.key()) || !row.id().equals(ids.getFirst()),
            "%s is listed with the key %s",
            job,
            row.key());
        return rows.remove(row);
      }
    }
    return false;
  }
}
