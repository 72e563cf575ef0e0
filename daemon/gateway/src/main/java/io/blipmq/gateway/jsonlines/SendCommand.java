package io.blipmq.gateway.jsonlines;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.gateway.connection.LiteralTopic;
import io.blipmq.wire.Wtf8;
import org.jspecify.annotations.Nullable;

/**
 * Maps a send command to a message: the text becomes the payload, and the options become headers.
 */
final class SendCommand {
  /** The header for the sender's cache option. */
  static final String CACHE = "jsonlines-cache";

  /** The header for a topic whose name is too long for the engine. */
  private static final String TOPIC = "jsonlines-topic";

  private static final String NOT_CACHED = "false";

  private SendCommand() {}

  /**
   * Builds the message of a command.
   *
   * @param to the recipient, if it is for one subscriber
   * @param topic the engine's name of its topic
   */
  static Message message(Command.Send command, long to, String topic) {
    Message.Builder message = Message.builder(Wtf8.encode(command.message())).qos(QoS.AT_MOST_ONCE);
    if (command.one()) {
      message.header(SingleDeliveries.HEADER, Long.toString(to));
    }
    if (command.cache().isPresent()) {
      message.header(CACHE, command.cache().get().toString());
    }
    if (LiteralTopic.isHash(topic)) {
      message.header(TOPIC, command.topic());
    }
    return message.build();
  }

  /** Returns whether a message has a valid header that names one subscriber. */
  static boolean isForOne(Message message) {
    String to = header(message, SingleDeliveries.HEADER);
    return to != null && to.matches("-?[0-9]{1,18}");
  }

  static long recipient(Message message) {
    return Long.parseLong(String.valueOf(header(message, SingleDeliveries.HEADER)));
  }

  /** Returns whether the sender asked not to cache the message. */
  static boolean isUncached(Message message) {
    return NOT_CACHED.equals(header(message, CACHE));
  }

  static @Nullable String header(Message message, String name) {
    Headers headers = message.headers();
    return headers.size() == 0 ? null : headers.getOrNull(name);
  }
}
