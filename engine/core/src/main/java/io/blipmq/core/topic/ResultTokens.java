package io.blipmq.core.topic;

import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a reply from becoming the result of another queue's job. Stateless.
 *
 * <p>A job and its result share a token: the correlation data from {@link KeptResults#addressed}. A
 * worker copies it into its reply, and publishes that with its own permissions. So a message that
 * asks for a reply to another queue's results is stored without its token.
 */
public final class ResultTokens {
  private ResultTokens() {}

  /**
   * Returns whether a reply with a job's fingerprint is its result. The fingerprint alone is no
   * proof, because it is a checksum.
   *
   * @param job null if the job is no longer stored
   */
  public static boolean answers(Message reply, @Nullable Message job) {
    return job == null
        ? hasToken(reply)
        : correlation(job).hasRemaining() && correlation(job).equals(correlation(reply));
  }

  /** Returns whether a message for a topic has a token for the results of another topic. */
  static boolean isForeign(Message message, String storing, Predicate<String> exists) {
    String to = message.headers().getOrNull(Requester.RESPONSE_TOPIC);
    String topic = Objects.requireNonNullElse(message.nameOrNull(), storing);
    if (to == null || !to.startsWith(KeptResults.PREFIX) || to.equals(topic)) {
      return false;
    }
    String queue = to.substring(KeptResults.PREFIX.length());
    return !queue.equals(topic) && hasToken(message) && exists.test(queue);
  }

  /** Returns a copy of a message without its token. */
  static Message withoutToken(Message message) {
    return message.toBuilder()
        .headers(message.headers().without(Requester.CORRELATION_DATA))
        .build();
  }

  /** Returns whether all jobs with the same deduplication id can have this message's token. */
  public static boolean isShared(Message message) {
    return uuidVersion(message) == 3;
  }

  /** A token is dated, or a name-based or random UUID. */
  private static boolean hasToken(Message message) {
    int version = uuidVersion(message);
    return version == 3 || version == 4 || KeptResults.jobCreatedMillis(message).isPresent();
  }

  private static int uuidVersion(Message message) {
    ByteBuffer bytes = correlation(message);
    if (bytes.remaining() != 2 * Long.BYTES) {
      return 0;
    }
    UUID token = new UUID(bytes.getLong(), bytes.getLong());
    return token.variant() == 2 ? token.version() : 0;
  }

  /** Returns the bytes that an MQTT worker receives and sends back. */
  private static ByteBuffer correlation(Message message) {
    String text = message.headers().get(Requester.CORRELATION_DATA).orElse("");
    try {
      return ByteBuffer.wrap(Base64.getDecoder().decode(text));
    } catch (IllegalArgumentException plainText) {
      return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }
  }
}
