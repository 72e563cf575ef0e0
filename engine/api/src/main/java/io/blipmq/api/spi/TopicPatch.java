package io.blipmq.api.spi;

import io.blipmq.api.BlipException;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Changes to some of a topic's options. The broker applies them to the current options, so they
 * cannot undo another client's change to the rest. Immutable.
 *
 * @param values the new values as text, by the names of this class's constants
 */
public record TopicPatch(Map<String, String> values) {
  public static final String RETAIN_MESSAGES = "retain_messages";
  public static final String RETAIN_BYTES = "retain_bytes";
  public static final String RETAIN_AGE = "retain_age_ms";
  public static final String WHEN_FULL = "when_full";
  public static final String TTL = "default_ttl_ms";
  public static final String CAPACITY = "capacity";
  public static final String OVERFLOW = "overflow";

  /** An administration that takes patches. */
  public interface Target {
    /**
     * Applies a patch to a topic's options in one step.
     *
     * @throws BlipException.InvalidRequest if a value is wrong
     */
    void patch(String topic, TopicPatch patch);
  }

  public TopicPatch {
    values = Map.copyOf(values);
  }

  /** Returns the changed options. A retention without any limit becomes the broker's default. */
  public TopicOptions over(TopicOptions before) {
    Retention kept = before.retention().orElse(Retention.unlimited());
    Retention retention =
        new Retention(
            number(RETAIN_MESSAGES).orElse(kept.messages()),
            number(RETAIN_BYTES).orElse(kept.bytes()),
            number(RETAIN_AGE).map(Duration::ofMillis).orElse(kept.age()));
    long capacity = number(CAPACITY).orElse((long) before.capacity());
    if (capacity != (int) capacity) {
      throw invalid(CAPACITY);
    }
    return new TopicOptions(
        before.partitions(),
        Optional.of(retention).filter(most -> !most.equals(Retention.unlimited())),
        choice(WHEN_FULL, WhenFull.class).orElse(before.whenFull()),
        number(TTL).map(Duration::ofMillis).orElse(before.defaultTtl()),
        (int) capacity,
        "default".equals(values.get(OVERFLOW))
            ? Optional.empty()
            : choice(OVERFLOW, OverflowPolicy.class).or(before::overflow));
  }

  private Optional<Long> number(String name) {
    try {
      return Optional.ofNullable(values.get(name)).map(Long::valueOf);
    } catch (NumberFormatException e) {
      throw invalid(name);
    }
  }

  private <T extends Enum<T>> Optional<T> choice(String name, Class<T> type) {
    try {
      return Optional.ofNullable(values.get(name))
          .map(text -> Enum.valueOf(type, text.toUpperCase(Locale.ROOT)));
    } catch (IllegalArgumentException e) {
      throw invalid(name);
    }
  }

  private BlipException invalid(String name) {
    return new BlipException.InvalidRequest(
        "%s cannot be \"%.64s\"; see blipmq topics alter --help".formatted(name, values.get(name)));
  }
}
