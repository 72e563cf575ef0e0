package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Values;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** The parameters of a request for messages. Stateless. */
final class FetchParameters {
  static final int MAX_MESSAGES = 1_000;
  private static final int MAX_WORKER_LENGTH = 255;
  private static final int DEFAULT_MESSAGES = 10;
  private static final Duration DEFAULT_WAIT = Duration.ofSeconds(1);
  static final long MAX_ACK_DEADLINE_MILLIS = 24L * 3_600_000;

  private static final List<String> FOLLOWING =
      List.of("from", "filter", "retained", "removals", "after", EventRequest.POLYFILL_ID);
  private static final List<String> READING = List.of("from", "filter", "max", "wait");
  private static final List<String> RECEIVING =
      List.of(
          "group",
          "from",
          "filter",
          "strict_filter",
          "priority",
          "publication_order",
          "preset",
          "worker",
          "max",
          "wait",
          "ack_deadline_ms",
          "max_retries",
          "retry_backoff_ms");

  private FetchParameters() {}

  /** Refuses the parameters that do not apply to reading without a group. */
  static void checkRead(Query query, boolean events) {
    if (query.text("group").isPresent()) {
      throw new BlipException.InvalidRequest(
          "GET only shows messages; to receive them for a group, send POST"
              + " /api/v1/topics/{topic}/receive?group="
              + query.text("group").get());
    }
    query.allow(events ? FOLLOWING : READING);
  }

  /** Refuses the parameters that do not apply to receiving for a group. */
  static void checkReceive(Query query) {
    query.allow(RECEIVING);
    if (query.text("group").isEmpty()) {
      throw new BlipException.InvalidRequest(
          "add the parameter group; to look at messages without one, send GET"
              + " /api/v1/topics/{topic}/messages");
    }
  }

  /** Returns the subscribe options. Only a group's messages have to be settled. */
  static SubscribeOptions options(Query query) {
    SubscribeOptions options =
        query
            .text("group")
            .map(SubscribeOptions::group)
            .orElseGet(() -> SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE));
    if (query.text("from").isPresent()) {
      options = options.from(Values.position(query.text("from").get()));
    }
    if (query.text("filter").isPresent()) {
      options = options.withFilter(query.text("filter").get());
    }
    if (query.text("priority").isPresent()) {
      options = options.withPriority(topics(query.text("priority").get()));
    }
    if (query.flag("publication_order")) {
      options = options.withPublicationOrder();
    }
    if (query.text("preset").isPresent()) {
      var ignored = preset(query.text("preset").get());
      options = options.forJobs();
    }
    long deadline = query.number("ack_deadline_ms", 10, MAX_ACK_DEADLINE_MILLIS, 0);
    if (deadline > 0) {
      options = options.withAckDeadline(Duration.ofMillis(deadline));
    }
    long retries = query.number("max_retries", 0, 1_000_000, -1);
    if (retries >= 0) {
      options = options.withMaxRetries((int) retries);
    }
    long backoff = query.number("retry_backoff_ms", 1, 3_600_000, 0);
    return backoff > 0 ? options.withRetryBackoff(Duration.ofMillis(backoff)) : options;
  }

  /** Returns the group settings that a preset stands for. */
  static GroupSettings preset(String name) {
    if (!name.equals("jobs")) {
      throw new BlipException.InvalidRequest("there is no preset \"" + name + "\"; use jobs");
    }
    return GroupSettings.jobs();
  }

  /** Splits at commas; a comma within a name has a backslash in front. */
  static String[] topics(String list) {
    return Stream.of(list.split("(?<!\\\\),", -1))
        .map(name -> name.replace("\\,", ","))
        .toArray(String[]::new);
  }

  /** Returns the name of the process that sends the request; empty if it gives none. */
  static String worker(Query query) {
    String name = query.text("worker").orElse("");
    if (name.length() > MAX_WORKER_LENGTH) {
      throw new BlipException.InvalidRequest(
          "worker has " + name.length() + " characters; use at most " + MAX_WORKER_LENGTH);
    }
    return name;
  }

  static int max(Query query) {
    return (int) query.number("max", 1, MAX_MESSAGES, DEFAULT_MESSAGES);
  }

  static Duration wait(Query query, Duration most) {
    return query.duration("wait", most, DEFAULT_WAIT.compareTo(most) < 0 ? DEFAULT_WAIT : most);
  }
}
