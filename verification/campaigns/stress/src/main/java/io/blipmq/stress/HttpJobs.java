package io.blipmq.stress;

import io.blipmq.stress.KillLoopJobs.Job;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Publishes, receives and acknowledges jobs over HTTP. Any thread. */
final class HttpJobs implements KillLoopJobs.Protocol {
  static final String GROUP = "workers";

  private static final String TOPIC = "http-jobs";
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Pattern JOB =
      Pattern.compile("\"receipt\":\"([^\"]+)\".*\"payload\":\"(\\d+)\"");

  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .followRedirects(HttpClient.Redirect.NORMAL)
          .build();

  @Override
  public String name() {
    return "HTTP";
  }

  @Override
  public void createGroup(String node) throws IOException {
    configureGroup(node, TOPIC);
  }

  /** A delivery that dies with the broker must not count against the job. */
  void configureGroup(String node, String topic) throws IOException {
    String settings =
        "{\"keep_leases\":true,\"ack_deadline_ms\":%d,\"max_retries\":1000,\"max_lost_workers\":0}"
            .formatted(KillLoopJobs.DEADLINE.toMillis());
    send(node, "PUT", topic + "/groups/" + GROUP, settings);
  }

  /** Raises the retry limit of a Redis list beyond what a test can reach. */
  void allowRetries(String node, String list) throws IOException {
    send(node, "PUT", list + "/groups/redis", "{\"max_retries\":1000000}");
  }

  @Override
  public void publish(String node, int number) throws IOException {
    send(node, "POST", TOPIC + "/messages", Integer.toString(number));
  }

  @Override
  public Optional<Job> receive(String node, String worker) throws IOException {
    Matcher job = JOB.matcher(send(node, "POST", TOPIC + "/receive?max=1&group=" + GROUP, ""));
    return job.find()
        ? Optional.of(new Job(Integer.parseInt(job.group(2)), job.group(1)))
        : Optional.empty();
  }

  @Override
  public void acknowledge(String node, Job job) throws IOException {
    send(node, "POST", TOPIC + "/ack", "{\"receipts\":[\"" + job.receipt() + "\"]}");
  }

  /** Sends a request below {@code /topics/}, with headers as pairs of name and value. */
  String send(String node, String method, String path, String body, String... headers)
      throws IOException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://" + node + "/api/v1/topics/" + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .timeout(TIMEOUT);
    if (headers.length > 0) {
      request.headers(headers);
    }
    try {
      HttpResponse<String> response =
          http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() == 400) {
        throw new AssertionError(method + " " + path + " is refused: " + response.body());
      }
      if (response.statusCode() >= 300) {
        throw new IOException(response.body());
      }
      return response.body();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }
}
