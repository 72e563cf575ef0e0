package io.blipmq.core.topic;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Marks each reply in the shared inbox with the login that asked for it. Stateless, so a reply
 * finds its owner after a restart and on any node.
 *
 * <p>The only thing that every responder returns is the correlation data. So the broker wraps that
 * of a request, and unwraps it in the reply:
 *
 * <pre>
 *   request   correlation-data: C   ──▶   correlation-data: MARK OWNER base64(C)
 *   reply     correlation-data: MARK OWNER base64(C)   ──▶   correlation-data: C
 *                                                            blip-reply-for: OWNER
 * </pre>
 *
 * <p>Each part is whole Base64, so it passes through MQTT unchanged. Journals hold both forms.
 */
public final class PrivateReplies {
  /** The topic that the requesters of all logins share. */
  public static final String INBOX = Requester.DEFAULT_INBOX;

  private static final String OWNER = "blip-reply-for";

  /** The Base64 of "blipreply". A new form needs another mark. */
  private static final String MARK = "YmxpcHJlcGx5";

  private static final int OWNER_BYTES = 9;
  private static final int OWNER_END = MARK.length() + OWNER_BYTES / 3 * 4;

  private PrivateReplies() {}

  /** Returns the text that stands for a login in its requests and replies. */
  public static String owner(String login) {
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-256").digest(login.getBytes(StandardCharsets.UTF_8));
      return Base64.getEncoder().encodeToString(Arrays.copyOf(digest, OWNER_BYTES));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  /**
   * Returns a message as a login's request. It is unchanged unless it asks for a reply in the
   * inbox. A request that a service passes on keeps its first owner.
   */
  public static Message request(Message message, String login) {
    Headers headers = message.headers();
    if (!INBOX.equals(headers.getOrNull(Requester.RESPONSE_TOPIC)) || unwrapped(headers) != null) {
      return message;
    }
    byte[] own =
        headers.get(Requester.CORRELATION_DATA).orElse("").getBytes(StandardCharsets.UTF_8);
    String wrapped = MARK + owner(login) + Base64.getEncoder().encodeToString(own);
    return message.toBuilder().header(Requester.CORRELATION_DATA, wrapped).build();
  }

  /** Returns whether a request is already marked for another login. */
  public static boolean isOfAnother(Message request, String login) {
    Headers headers = request.headers();
    return unwrapped(headers) != null
        && !headers.get(Requester.CORRELATION_DATA).orElseThrow().startsWith(MARK + owner(login));
  }

  /**
   * Returns whether a message for a topic is a reply that must be {@linkplain #reply unwrapped}.
   */
  static boolean isWrapped(Message message, String topic) {
    return message.headers().size() > 0
        && topic.equals(INBOX)
        && unwrapped(message.headers()) != null;
  }

  /** Returns a publication for a topic, in which each reply names its owner. */
  static Publication replies(Publication sent, String topic) {
    return topic.equals(INBOX)
        ? sent.withMessages(sent.messages().stream().map(PrivateReplies::reply).toList())
        : sent;
  }

  private static Message reply(Message message) {
    Headers headers = message.headers();
    String own = unwrapped(headers);
    if (own == null) {
      return message;
    }
    String owner =
        headers.get(Requester.CORRELATION_DATA).orElseThrow().substring(MARK.length(), OWNER_END);
    Headers restored =
        own.isEmpty()
            ? headers.without(Requester.CORRELATION_DATA)
            : headers.with(Requester.CORRELATION_DATA, own);
    return message.toBuilder().headers(restored.with(OWNER, owner)).build();
  }

  /** Returns the requester's own correlation data; null if it is not wrapped. */
  private static @Nullable String unwrapped(Headers headers) {
    String text = headers.getOrNull(Requester.CORRELATION_DATA);
    if (text == null || text.length() < OWNER_END || !text.startsWith(MARK)) {
      return null;
    }
    try {
      return new String(
          Base64.getDecoder().decode(text.substring(OWNER_END)), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException notWrapped) {
      return null;
    }
  }

  /** Returns whether a message in the inbox answers a request of this login. */
  public static boolean isFor(Message reply, String login) {
    return owner(login).equals(reply.headers().getOrNull(OWNER));
  }

  /** Narrows a valid filter, which may be empty, to the replies for this login. */
  public static String filter(String filter, String login) {
    String own = "header." + OWNER + " == '" + owner(login) + "'";
    return filter.isBlank() ? own : filter + " && " + own;
  }
}
