package io.blipmq.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * A method of a bean that handles messages. It has one parameter: {@code Delivery}, {@code
 * Message}, {@code String}, {@code byte[]}, or a class of yours, which is read from JSON unless the
 * message says that it is written in another way.
 *
 * <p>When the method returns, the message is acknowledged. When it throws, the message is retried
 * with backoff, and at last becomes a dead letter. A payload that can't be read becomes one at
 * once. If the method returns a future or a publisher, such as a {@code Mono}, its outcome counts.
 * Texts may have placeholders: <code>${orders.topic}</code>.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface BlipListener {
  /** A topic or a pattern. */
  String topic();

  /** The group, whose consumers share the messages; without one, the method gets all new ones. */
  String group() default "";

  /** The most calls at a time. Messages of the same key are handled in order. */
  int concurrency() default 1;

  /** How often a message is retried before it becomes a dead letter; −1 is the broker's default. */
  int maxRetries() default -1;

  /** The wait before the second attempt, for example {@code 500ms}; empty is the default. */
  String retryBackoff() default "";

  /**
   * How long one attempt may take, for example {@code 2m}. If it is empty, the group's deadline is
   * extended while the method runs; if it is set, only {@link #maxProcessingTime} extends it.
   */
  String ackDeadline() default "";

  /**
   * How long the deadline is extended while the method runs, for example {@code 6h}. Empty is one
   * hour, or not at all if {@link #ackDeadline} is set.
   */
  String maxProcessingTime() default "";

  /**
   * The most unsettled messages that the listener holds, those being handled included. With −1, it
   * follows the speed of the method.
   */
  int prefetch() default -1;

  /** Topics of the pattern, the most urgent first. Topics that are not named come last. */
  String[] priority() default {};

  /** Only messages that match, for example {@code header.kind == 'order'}. */
  String filter() default "";
}
