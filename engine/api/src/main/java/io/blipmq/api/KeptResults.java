package io.blipmq.api;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * Turns the request for a kept result into an ordinary request for a reply. The reply goes to a
 * topic without subscribers, so it is history: it gives way when memory or disk space is short.
 * Stateless.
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

  /**
   * Prepares a job for publishing. Adds the headers for the reply if it asks for a kept result, and
   * makes the {@link JobId} of a delayed job unique.
   */
  public static Message addressed(String topic, Message job) {
    Message message = JobId.renewed(job);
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
    String dedupId = message.headers().get(Message.DEDUP_ID).orElse("");
    String token = dedupId.isEmpty() ? text(UUID.randomUUID()) : sharedToken(dedupId);
    if (!dedupId.isEmpty() && !dedupId.startsWith(Message.GENERATED_ID_PREFIX)) {
      token =
          DatedToken.of(
              JobId.hash(token),
              message.createdMillis(),
              UUID.randomUUID().getLeastSignificantBits());
    }
    return message.toBuilder()
        .header(Requester.RESPONSE_TOPIC, topic(topic))
        .header(Requester.CORRELATION_DATA, token)
        .build();
  }

  /** Returns the token whose hash leads from a repeated publish to its original. */
  static String sharedToken(String dedupId) {
    return text(UUID.nameUUIDFromBytes(dedupId.getBytes(StandardCharsets.UTF_8)));
  }

  private static String text(UUID token) {
    ByteBuffer bytes =
        ByteBuffer.allocate(2 * Long.BYTES)
            .putLong(token.getMostSignificantBits())
            .putLong(token.getLeastSignificantBits());
    return Base64.getEncoder().encodeToString(bytes.array());
  }

  /** Returns the job's creation time, if the correlation data of a job or its result holds it. */
  public static OptionalLong jobCreatedMillis(Message message) {
    return DatedToken.createdMillis(message.headers().get(Requester.CORRELATION_DATA).orElse(""));
  }

  /** Returns the hash of the correlation data, which a job and its result share. */
  public static long fingerprint(Message message) {
    return JobId.hash(message.headers().get(Requester.CORRELATION_DATA).orElse(""));
  }
}
