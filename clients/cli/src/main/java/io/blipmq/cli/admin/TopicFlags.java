package io.blipmq.cli.admin;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.WhenFull;
import io.blipmq.api.spi.TopicPatch;
import io.blipmq.cli.command.Converters;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags shared by {@code topics create} and {@code topics alter}. */
public final class TopicFlags {
  @Option(
      names = "--retain-messages",
      paramLabel = "N",
      description = "Keep at most N messages in each partition. 0: no limit.")
  private @Nullable Long messages;

  @Option(
      names = "--retain-bytes",
      paramLabel = "SIZE",
      converter = Converters.Bytes.class,
      description = "Keep at most this much in each partition: 64K, 512M, 2G.")
  private @Nullable Long bytes;

  @Option(
      names = "--retain-age",
      paramLabel = "DURATION",
      description = "Keep messages this long: 30s, 5m, 12h, 7d.")
  private @Nullable Duration age;

  @Option(
      names = "--when-full",
      paramLabel = "WHAT",
      description =
          "What to do when the topic reaches its message or byte limit: evict_oldest"
              + " (default), block or fail.")
  private @Nullable WhenFull whenFull;

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      description = "Time to live for messages that do not set one. 0: the broker's default.")
  private @Nullable Duration ttl;

  @Option(
      names = "--capacity",
      paramLabel = "N",
      description =
          "How many messages a subscription may fall behind in memory. 0: the broker's default.")
  private @Nullable Integer capacity;

  @Option(
      names = "--overflow",
      paramLabel = "POLICY",
      description =
          "What to do when a subscription reaches its capacity: drop_oldest, drop_new,"
              + " block, fail, or default (the broker's policy).")
  private @Nullable Overflow overflow;

  @Option(
      names = "--timestamps",
      paramLabel = "WHICH",
      description =
          "Who sets the creation time of messages: publisher (default), or broker, whose times"
              + " never go back. broker cannot be undone.")
  private @Nullable String timestamps;

  /** Returns the topic settings given on the command line. */
  TopicSettings settings() {
    return timestamps == null
        ? TopicSettings.unchanged()
        : TopicSettings.of(Map.of(TopicSettings.TIMESTAMPS, timestamps));
  }

  /** Applies the settings, if there are any. */
  static void change(BlipMQ broker, String topic, TopicSettings changes) {
    if (!changes.isEmpty()) {
      broker.admin().alterTopic(topic, changes);
    }
  }

  /** An overflow policy, or {@code DEFAULT} for the broker's. */
  public enum Overflow {
    DROP_OLDEST(OverflowPolicy.DROP_OLDEST),
    DROP_NEW(OverflowPolicy.DROP_NEW),
    BLOCK(OverflowPolicy.BLOCK),
    FAIL(OverflowPolicy.FAIL),
    DEFAULT(null);

    private final @Nullable OverflowPolicy policy;

    Overflow(@Nullable OverflowPolicy policy) {
      this.policy = policy;
    }

    @Override
    public String toString() {
      return policy == null ? "default" : policy.text();
    }
  }

  /** Returns whether no flag was given. */
  boolean isEmpty() {
    return patch().values().isEmpty() && settings().isEmpty();
  }

  /** Returns the options given on the command line. */
  TopicPatch patch() {
    Map<String, String> given = new HashMap<>();
    put(given, TopicPatch.RETAIN_MESSAGES, messages);
    put(given, TopicPatch.RETAIN_BYTES, bytes);
    put(given, TopicPatch.RETAIN_AGE, age);
    put(given, TopicPatch.WHEN_FULL, whenFull == null ? null : whenFull.text());
    put(given, TopicPatch.TTL, ttl);
    put(given, TopicPatch.CAPACITY, capacity);
    put(given, TopicPatch.OVERFLOW, overflow);
    return new TopicPatch(given);
  }

  private static void put(Map<String, String> given, String name, @Nullable Object value) {
    if (value != null) {
      given.put(name, String.valueOf(value instanceof Duration time ? time.toMillis() : value));
    }
  }
}
