package io.blipmq.api;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Topic settings in addition to {@link TopicOptions}. Instances are immutable; the {@code with…}
 * methods return modified copies.
 *
 * <p>{@link Admin#alterTopic} changes only the settings that an instance contains. An instance
 * returned by {@link Admin#topicSettings} contains those that differ from their defaults.
 */
public final class TopicSettings {
  /** The name in {@link #toMap} of the setting that says who sets creation times. */
  public static final String TIMESTAMPS = "timestamps";

  private static final TopicSettings NONE = new TopicSettings(Map.of());
  private static final TopicSettings BROKER = new TopicSettings(Map.of(TIMESTAMPS, "broker"));
  private static final TopicSettings PUBLISHER = new TopicSettings(Map.of(TIMESTAMPS, "publisher"));

  private final Map<String, String> values;

  private TopicSettings(Map<String, String> values) {
    this.values = values;
  }

  /** Returns settings that change nothing; add those that you want to change. */
  public static TopicSettings unchanged() {
    return NONE;
  }

  /**
   * Returns the settings in a map of the form that {@link #toMap} returns. Unknown names are
   * ignored.
   *
   * @throws BlipException.InvalidRequest if a value is out of range
   */
  public static TopicSettings of(Map<String, String> values) {
    return switch (values.get(TIMESTAMPS)) {
      case null -> NONE;
      case "broker" -> BROKER;
      case "publisher" -> PUBLISHER;
      default ->
          throw new BlipException.InvalidRequest(
              TIMESTAMPS + " cannot have that value; use publisher or broker");
    };
  }

  /**
   * Makes the broker set the creation time of each new message, to the later of now and the time of
   * the previous message in its partition. This cannot be undone.
   */
  public TopicSettings withBrokerTimestamps() {
    return BROKER;
  }

  /** Returns whether the broker sets the creation times of messages. */
  public boolean brokerTimestamps() {
    return equals(BROKER);
  }

  /**
   * Returns these settings with the changes applied. Settings changed to their default are removed.
   */
  public TopicSettings with(TopicSettings changes) {
    return (changes.isEmpty() ? this : changes).brokerTimestamps() ? BROKER : NONE;
  }

  /** Returns whether this instance contains no settings. */
  public boolean isEmpty() {
    return values.isEmpty();
  }

  /** Returns the settings as strings, keyed by their names in the HTTP API. */
  public Map<String, String> toMap() {
    return values;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof TopicSettings settings && values.equals(settings.values);
  }

  @Override
  public int hashCode() {
    return values.hashCode();
  }

  @Override
  public String toString() {
    return "TopicSettings" + values;
  }
}
