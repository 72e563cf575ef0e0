package io.blipmq.api;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.UUID;

/**
 * Turns the request for a kept result into an ordinary request for a reply. The reply goes to a
 * topic without subscribers, so it is history: it gives way when memory or disk space is short, and
 * never causes a job to be refused. Stateless.
 */
public final class KeptResults {
  /** The prefix of the topics that hold results. */
  public static final String PREFIX = "results/";

  /** How long a result is kept at most. */
  public static final Duration LIFETIME = Duration.ofDays(1);

  private KeptResults() {}

  /** Returns the topic for the results of a topic's jobs. */
  public static String topic(String jobs) {
    return PREFIX + jobs;
  }

  /** Returns whether the publisher of a message has asked for its result to be kept. */
  public static boolean isWanted(Message message) {
    return message.headers().get(Message.KEEP_RESULT).filter("true"::equalsIgnoreCase).isPresent();
  }

  /** Adds the headers for the reply to a message that asks for a kept result. */
  public static Message addressed(String topic, Message message) {
    if (!isWanted(message)) {
      return message;
    }
    if (message
        .headers()
        .get(Requester.RESPONSE_TOPIC)
        .filter(to -> !to.startsWith(PREFIX))
        .isPresent()) {
      throw new BlipException.InvalidRequest(
          "a message cannot have both %s and %s; a kept result is a reply to %s"
              .formatted(Message.KEEP_RESULT, Requester.RESPONSE_TOPIC, topic(topic)));
    }
    // A repeated publish must lead to the result of the original.
    String dedupId = message.headers().get(Message.DEDUP_ID).orElse("");
    UUID token =
        dedupId.isEmpty()
            ? UUID.randomUUID()
            : UUID.nameUUIDFromBytes(dedupId.getBytes(StandardCharsets.UTF_8));
    byte[] bytes =
        ByteBuffer.allocate(2 * Long.BYTES)
            .putLong(token.getMostSignificantBits())
            .putLong(token.getLeastSignificantBits())
            .array();
    return message.toBuilder()
        .header(Requester.RESPONSE_TOPIC, topic(topic))
        .header(Requester.CORRELATION_DATA, Base64.getEncoder().encodeToString(bytes))
        .build();
  }

  /** Returns the hash of the correlation data, which a job and its result share. */
  public static long fingerprint(Message message) {
    return JobId.hash(message.headers().get(Requester.CORRELATION_DATA).orElse(""));
  }
}
