package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.DelayedQuery;
import io.blipmq.api.Message;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Delayed, retrying and purged jobs that each leader of a cluster checks and adds to. One thread.
 */
final class PostponedJobs {
  private final RunningCluster cluster;

  /** The payloads that each topic has received, one in each step. */
  private final List<String> jobs = new ArrayList<>();

  private String leader = "";

  PostponedJobs(RunningCluster cluster) {
    this.cluster = cluster;
  }

  /** Adds a job of each kind, and checks that no earlier one is delivered out of turn. */
  void runOn(String node) throws IOException {
    leader = node;
    String job = "job-" + jobs.size();
    jobs.add(job);
    delay(job);

    post("backoff/messages", job);
    fail("backoff", receiveOnly("backoff", job), Duration.ofHours(1));

    if (jobs.size() == 1) {
      post("failing/messages", job);
    }
    String retry = receiveOnly("failing", jobs.getFirst());
    assertThat(retry).contains("\"attempt\":" + jobs.size() + ",");
    fail("failing", retry, Duration.ofSeconds(1));

    post("purged/messages", job);
    fail("purged", receiveOnly("purged", job), Duration.ofSeconds(1));
    post("purged/messages", "waiting");
    post("purged/purge", "{}");
  }

  private void delay(String job) throws IOException {
    assertThat(members(receive("delayed", "wait=0s"), "payload")).isEmpty();
    try (BlipMQ client = cluster.node(leader).client()) {
      client
          .topic("delayed")
          .publishAsync(Message.builder(job).delay(Duration.ofHours(1)).build())
          .join();
      assertThat(client.admin().delayed(DelayedQuery.all()))
          .extracting(one -> one.message().text())
          .isEqualTo(jobs);
    }
  }

  /** Checks the jobs that still wait, and has the delayed ones delivered. */
  void drain() throws IOException {
    for (int offset = 0; offset < jobs.size(); offset++) {
      assertThat(members(send("GET", "backoff/messages/0:" + offset, ""), "status"))
          .containsExactly("retrying");
    }
    assertThat(members(receive("purged", "wait=2s"), "payload")).isEmpty();
    try (BlipMQ client = cluster.node(leader).client()) {
      for (String job : jobs) {
        client.admin().deliverDelayed(client.admin().delayed(DelayedQuery.all()).getFirst().id());
        receiveOnly("delayed", job);
      }
    }
  }

  private String receiveOnly(String topic, String job) throws IOException {
    String delivery = receive(topic, "wait=15s");
    assertThat(members(delivery, "payload")).as("%s on %s", topic, leader).containsExactly(job);
    return delivery;
  }

  private String receive(String topic, String wait) throws IOException {
    return post(topic + "/receive?group=g&preset=jobs&ack_deadline_ms=3600000&max=100&" + wait, "");
  }

  private void fail(String topic, String delivery, Duration delay) throws IOException {
    String body =
        "{\"receipts\":[\"%s\"],\"delay_ms\":%d,\"reason\":\"it failed\"}"
            .formatted(members(delivery, "receipt").getFirst(), delay.toMillis());
    assertThat(post(topic + "/nack", body)).contains("\"settled\":1,");
  }

  private static List<String> members(String json, String name) {
    return Pattern.compile("\"" + name + "\":\"([^\"]*)\"")
        .matcher(json)
        .results()
        .map(found -> found.group(1))
        .toList();
  }

  private String post(String path, String body) throws IOException {
    return send("POST", path, body);
  }

  private String send(String method, String path, String body) throws IOException {
    HttpResponse<String> reply = cluster.send(leader, method, "/api/v1/topics/" + path, body);
    assertThat(reply.statusCode()).as("%s on %s: %s", path, leader, reply.body()).isEqualTo(200);
    return reply.body();
  }
}
