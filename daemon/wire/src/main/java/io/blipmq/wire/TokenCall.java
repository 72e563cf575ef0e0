package io.blipmq.wire;

import io.blipmq.api.TopicName;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The arguments of the operation that issues a browser token. */
public record TokenCall(Duration ttl, List<String> topics) {
  public static final String OPERATION = "token.issue";

  /** The only tag of the result. */
  public static final String TOKEN = "token";

  private static final String TOPICS = "topics";
  private static final String TTL = "ttl_ms";

  /** Higher than a token's own limit, so that a long list is refused with that error. */
  private static final int MAX_PARTS = 1_000;

  /** Reads the arguments of a CALL. */
  public static TokenCall of(Tags tags) {
    String topics = tags.knowing().require(TOPICS);
    return new TokenCall(
        Duration.ofMillis(tags.requireNumber(TTL)),
        topics.isEmpty() ? List.of() : List.of(topics.split(TagNames.SEPARATOR, MAX_PARTS)));
  }

  /** Returns the arguments for a CALL. */
  public Tags tags() {
    topics.forEach(TopicName::checkPattern);
    return Tags.NONE
        .with(TOPICS, String.join(TagNames.SEPARATOR, topics))
        .with(TTL, TimeUnit.MILLISECONDS.convert(ttl));
  }
}
