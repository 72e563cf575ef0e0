package io.blipmq.stress;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares each job's status and result with what its worker did. One HTTP client takes jobs
 * through their lives, one at a time, and repeats each request until it is answered. It asks again
 * for earlier jobs all the time, and for every job when the loop drains. A status may be unknown,
 * or lack its result, only once the topic's history has dropped that message.
 */
final class KillLoopOutcomes {
  private static final int MAX_FAILURES = 6_000;
  private static final String TOPIC = "outcomes";
  private static final String RESULTS = "results%2F" + TOPIC;
  private static final String GROUP = TOPIC + "/groups/workers";
  private static final List<String> OPEN = List.of("scheduled", "waiting", "running", "retrying");

  private enum Fate {
    SUCCEEDS("done"),
    FAILS_ONCE("done"),
    REJECTED("dead"),
    PURGED("dropped"),
    SKIPPED("dropped");

    final String status;

    Fate(String status) {
      this.status = status;
    }
  }

  private record Job(int number, String id, Fate fate) {}

  private final KillLoopLoad load;
  private final List<String> nodes;
  private final HttpJobs http;
  private final Random random;
  private final List<Job> ended = new CopyOnWriteArrayList<>();
  private final AtomicInteger exact = new AtomicInteger();
  private final AtomicInteger forgotten = new AtomicInteger();

  KillLoopOutcomes(KillLoopLoad load, List<String> nodes, HttpJobs http, long seed) {
    this.load = load;
    this.nodes = nodes;
    this.http = http;
    this.random = new Random(seed);
  }

  /** Runs until the program ends. */
  void run() {
    send(
        "PUT",
        GROUP,
        "{\"preset\":\"jobs\",\"ack_deadline_ms\":500,\"max_retries\":1000000,\"retry_backoff_ms\":1,\"retry_backoff_max_ms\":1,\"max_lost_workers\":0}");
    for (int number = 0; ; number++) {
      Job job = enqueue(number);
      switch (job.fate()) {
        case SUCCEEDS, FAILS_ONCE, REJECTED -> work(job);
        case PURGED -> send("POST", TOPIC + "/purge", "{}");
        case SKIPPED -> send("POST", GROUP + "/seek", "{\"from\":\"latest\"}");
      }
      check(job);
      ended.add(job);
      check(ended.get(number - random.nextInt(Math.min(number + 1, 30))));
      // The groups drain until they are quiet, and one of them reads these jobs' dead letters.
      do {
        load.pause(20);
      } while (load.drainsGroups());
    }
  }

  private Job enqueue(int number) {
    // A purge also removes the history of earlier jobs, so it is rare.
    List<Fate> usual = List.of(Fate.SUCCEEDS, Fate.FAILS_ONCE, Fate.REJECTED, Fate.SKIPPED);
    Fate fate = random.nextInt(50) == 0 ? Fate.PURGED : usual.get(random.nextInt(usual.size()));
    boolean delayed = !fate.status.equals("dropped") && random.nextInt(4) == 0;
    String answer =
        send(
            "POST",
            TOPIC + "/messages",
            Integer.toString(number),
            "Blipmq-Keep-Result",
            "true",
            "Blipmq-Dedup-Id",
            "job-" + number,
            "Blipmq-Delay-Ms",
            delayed ? "20" : "0");
    var job = new Job(number, member(answer, "id").orElseThrow(), fate);
    String status = status(job);
    require(isOpen(status), job, status);
    return job;
  }

  /** Works on the job until a final verdict has taken effect; a kill may end a lease before. */
  private void work(Job job) {
    boolean fails = job.fate() == Fate.FAILS_ONCE;
    boolean finished = false;
    String status;
    do {
      String delivery = send("POST", TOPIC + "/receive?max=1&group=workers", "");
      Optional<String> receipt = member(delivery, "receipt");
      if (receipt.isPresent()) {
        require(payload(delivery) == job.number(), job, delivery);
        String body = "{\"receipts\":[\"" + receipt.get() + "\"]";
        if (fails) {
          send("POST", TOPIC + "/nack", body + "}");
        } else if (job.fate() == Fate.REJECTED) {
          send(
              "POST",
              TOPIC + "/nack",
              body + ",\"dead_letter\":true,\"reason\":\"error " + job.number() + "\"}");
        } else {
          send(
              "POST",
              RESULTS + "/messages",
              Integer.toString(job.number()),
              "Blipmq-Header-correlation-data",
              member(delivery, "correlation-data").orElseThrow());
          send("POST", TOPIC + "/ack", body + "}");
        }
        finished = !fails;
        fails = false;
      }
      status = status(job);
    } while (isOpen(status));
    require(finished, job, status);
  }

  private void check(Job job) {
    String answer = status(job);
    String status = member(answer, "status").orElseThrow();
    String detail = member(answer, "detail").orElse("");
    require(status.equals("unknown") || status.equals(job.fate().status), job, answer);
    require(!detail.startsWith("error ") || detail.equals("error " + job.number()), job, answer);
    boolean hasResult = member(answer, "payload").isPresent();
    if (status.equals("unknown") || (status.equals("done") && !hasResult)) {
      String topic = status.equals("done") ? RESULTS : TOPIC;
      require(
          payload(send("GET", topic + "/messages?from=earliest&max=1&wait=0s", "")) > job.number(),
          job,
          answer);
      forgotten.incrementAndGet();
    } else {
      require(!hasResult || payload(answer) == job.number(), job, answer);
      exact.incrementAndGet();
    }
  }

  /** Waits for the current job to end, and checks every job. */
  void drain() {
    int current = ended.size();
    load.awaitNone(
        "jobs that never end",
        () -> {
          var open = new BitSet();
          open.set(current, ended.size() == current);
          return open;
        });
    ended.forEach(this::check);
  }

  String summary() {
    return "%,d outcomes (%,d exact answers, %,d beyond the history)"
        .formatted(ended.size(), exact.get(), forgotten.get());
  }

  private String status(Job job) {
    return send("GET", TOPIC + "/messages/" + job.id(), "");
  }

  private static boolean isOpen(String status) {
    return OPEN.contains(member(status, "status").orElseThrow());
  }

  /** Returns the number in the first payload; the highest number if there is no payload. */
  private static int payload(String json) {
    return member(json, "payload").map(Integer::parseInt).orElse(Integer.MAX_VALUE);
  }

  private static Optional<String> member(String json, String name) {
    Matcher member = Pattern.compile("\"" + name + "\":\"([^\"]*)\"").matcher(json);
    return member.find() ? Optional.of(member.group(1)) : Optional.empty();
  }

  private static void require(boolean holds, Job job, String answer) {
    if (!holds) {
      throw new AssertionError("wrong answer for " + job + ": " + answer);
    }
  }

  private String send(String method, String path, String body, String... headers) {
    for (int failures = 0; ; failures++) {
      try {
        return http.send(nodes.get(failures % nodes.size()), method, path, body, headers);
      } catch (IOException unanswered) {
        if (failures > MAX_FAILURES) {
          throw new AssertionError(method + " " + path + " keeps failing", unanswered);
        }
        load.pause(50);
      }
    }
  }
}
