package io.blipmq.api;

import io.blipmq.api.internal.TopicSetting;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Topic settings in addition to {@link TopicOptions}. Instances are immutable; the {@code with…}
 * methods return modified copies.
 *
 * <p>{@link Admin#alterTopic} changes only the settings that an instance contains. An instance
 * returned by {@link Admin#topicSettings} contains those that differ from their defaults.
 */
public final class TopicSettings {
  private static final TopicSettings NONE = new TopicSettings(Map.of());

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
    TopicSettings read = NONE;
    for (TopicSetting setting : TopicSetting.ALL) {
      String value = values.get(setting.name());
      read = value == null ? read : read.with(setting, value);
    }
    return read;
  }

  /**
   * Makes the broker set the creation time of each new message, to the later of now and the time of
   * the previous message in its partition. This cannot be undone.
   */
  public TopicSettings withBrokerTimestamps() {
    return with(TopicSetting.TIMESTAMPS, "broker");
  }

  /** Returns whether the broker sets the creation times of messages. */
  public boolean brokerTimestamps() {
    return value(TopicSetting.TIMESTAMPS).equals("broker");
  }

  /**
   * Returns these settings with the changes applied. Settings changed to their default are removed.
   */
  public TopicSettings with(TopicSettings changes) {
    Map<String, String> all = new TreeMap<>(values);
    all.putAll(changes.values);
    TopicSetting.ALL.forEach(setting -> all.remove(setting.name(), setting.defaultValue()));
    return new TopicSettings(all);
  }

  private TopicSettings with(TopicSetting setting, String value) {
    if (!setting.takes(value)) {
      throw new BlipException.InvalidRequest(
          setting.name() + " cannot have that value; use " + setting.range());
    }
    Map<String, String> copy = new TreeMap<>(values);
    copy.put(setting.name(), value);
    return new TopicSettings(copy);
  }

  private String value(TopicSetting setting) {
    return values.getOrDefault(setting.name(), setting.defaultValue());
  }

  /** Returns whether this instance contains no settings. */
  public boolean isEmpty() {
    return values.isEmpty();
  }

  /** Returns the settings as strings, keyed by their names in the HTTP API. */
  public Map<String, String> toMap() {
    return Collections.unmodifiableMap(values);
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
