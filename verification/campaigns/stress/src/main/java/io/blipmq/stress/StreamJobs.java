package io.blipmq.stress;

import io.blipmq.stress.KillLoopJobs.Job;
import java.io.IOException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Publishes, receives and acknowledges jobs as entries of a Redis stream. Any thread. */
final class StreamJobs implements KillLoopJobs.Protocol {
  private static final String KEY = "stream-jobs";
  private static final String GROUP = HttpJobs.GROUP;
  private static final int TIMEOUT_SECONDS = 5;
  private static final Pattern ENTRY = Pattern.compile("(\\d+-\\d+) payload (\\d+)");

  private final HttpJobs http;

  /** Takes a client for the group's settings, for which Redis has no command. */
  StreamJobs(HttpJobs http) {
    this.http = http;
  }

  @Override
  public String name() {
    return "Redis stream";
  }

  @Override
  public void createGroup(String node) throws IOException {
    try (var redis = new RedisSocket(node, TIMEOUT_SECONDS)) {
      String reply = redis.call("XGROUP", "CREATE", KEY, GROUP, "0", "MKSTREAM");
      if (!reply.equals("+OK") && !reply.startsWith("-BUSYGROUP")) {
        throw new IOException(reply);
      }
    }
    http.configureGroup(node, KEY);
  }

  @Override
  public void publish(String node, int number) throws IOException {
    call(node, "XADD", KEY, "*", "payload", Integer.toString(number));
  }

  @Override
  public Optional<Job> receive(String node, String worker) throws IOException {
    Matcher entry =
        ENTRY.matcher(
            call(
                node,
                "XREADGROUP",
                "GROUP",
                GROUP,
                worker,
                "COUNT",
                "1",
                "BLOCK",
                "1000",
                "STREAMS",
                KEY,
                ">"));
    return entry.find()
        ? Optional.of(new Job(Integer.parseInt(entry.group(2)), entry.group(1)))
        : Optional.empty();
  }

  @Override
  public void acknowledge(String node, Job job) throws IOException {
    call(node, "XACK", KEY, GROUP, job.receipt());
  }

  private static String call(String node, String... command) throws IOException {
    try (var redis = new RedisSocket(node, TIMEOUT_SECONDS)) {
      String reply = redis.call(command);
      if (reply.startsWith("-")) {
        throw new IOException(reply);
      }
      return reply;
    }
  }
}
