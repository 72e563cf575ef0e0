package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.connectors.webhook.Endpoint;
import io.blipmq.connectors.webhook.SigningKey;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A webhook of the configuration.
 *
 * @param topic a topic or a pattern
 * @param longestBackoff the maximum retry backoff; empty to keep the group's
 * @param followsBroker whether {@code delivery.retry_backoff_max_ms} is set, and so takes the place
 *     of a webhook's default of 12 hours
 */
public record WebhookEntry(
    String name,
    String topic,
    SubscribeOptions group,
    Endpoint endpoint,
    Optional<Duration> longestBackoff,
    boolean followsBroker) {
  static final String EXPECTED =
      "[[connectors.webhook]] tables with name, topic, url, secret and more, or a list of strings"
          + " like \"name=crm;topic=orders/#;url=https://crm.example/hook;secret=whsec_…\"";

  private static final int CONCURRENCY = 8;
  private static final int MAX_CONCURRENCY = 1_000;
  private static final int TIMEOUT_MS = 15_000;
  private static final int MAX_RETRIES = 20;
  private static final int RETRIES_LIMIT = 1_000_000;
  private static final int RETRY_BACKOFF_MS = 1_000;

  static WebhookEntry of(EntryFields fields) {
    String name = fields.name();
    String topic = TopicName.checkPattern(fields.requiredText("topic"));
    List<SigningKey> keys = new ArrayList<>();
    for (String secret : fields.texts("secret")) {
      keys.add(SigningKey.of(secret));
    }
    if (keys.isEmpty()) {
      fields.problem(
          "expected secret, which lets the receiver verify that requests come from the broker");
    }
    Duration timeout = fields.millis("timeout_ms", TIMEOUT_MS);
    Endpoint endpoint =
        new Endpoint(
            url(fields.requiredText("url")),
            keys,
            headers(fields.texts("headers")),
            fields.integer("concurrency", 1, MAX_CONCURRENCY, CONCURRENCY),
            timeout,
            fields.truth("allow_private"),
            fields.tls());
    SubscribeOptions group =
        SubscribeOptions.group(fields.text("group").orElse("webhook-" + name))
            .from(StartPosition.parse(fields.text("from").orElse("latest"), ZoneId.systemDefault()))
            .withFilter(fields.text("filter").orElse(""))
            .withMaxRetries(fields.integer("max_retries", 0, RETRIES_LIMIT, MAX_RETRIES))
            .withRetryBackoff(fields.millis("retry_backoff_ms", RETRY_BACKOFF_MS));
    String longest = "retry_backoff_max_ms";
    return new WebhookEntry(
        name,
        topic,
        group,
        endpoint,
        fields.get(longest).map(given -> fields.millis(longest, 1)),
        false);
  }

  /** Returns the entries with {@link #followsBroker} set as given. */
  static List<WebhookEntry> followingBroker(List<WebhookEntry> entries, boolean follows) {
    return entries.stream()
        .map(each ->
            new WebhookEntry(
                each.name, each.topic, each.group, each.endpoint, each.longestBackoff, follows))
        .toList();
  }

  /** Returns a warning if the webhook cannot deliver; that must not stop the broker. */
  Optional<String> warning() {
    return endpoint.isForbidden()
        ? Optional.of(
            "webhook %s: %s is not a public address, so every request will fail; set allow_private = true"
                .formatted(name, endpoint))
        : Optional.empty();
  }

  private static URI url(String text) {
    try {
      return new URI(text);
    } catch (URISyntaxException e) {
      throw new BlipException.InvalidRequest(
          "url: expected a URL like \"https://example.org/hook\"");
    }
  }

  private static Map<String, String> headers(List<String> lines) {
    Map<String, String> headers = new LinkedHashMap<>();
    for (String line : lines) {
      int colon = line.indexOf(':');
      if (colon < 0) {
        throw new BlipException.InvalidRequest(
            "headers: expected strings like \"authorization: Bearer KEY\"");
      }
      headers.put(line.substring(0, colon).strip(), line.substring(colon + 1).strip());
    }
    return headers;
  }

  @Override
  public String toString() {
    return name + ": " + topic + " to " + endpoint;
  }
}
