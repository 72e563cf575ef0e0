package io.blipmq.gateway.mqtt;

import io.blipmq.api.Message;
import io.blipmq.gateway.mqtt.packet.ClientPacket;
import io.blipmq.gateway.mqtt.packet.TopicSyntax;

/**
 * A session's subscription. It is stored as one byte of options and its identifier.
 *
 * @param identifier 0 if there is none
 */
record GrantedSubscription(ClientPacket.Filter options, int identifier) {
  private static final String SHARED = "$share/";

  String filter() {
    return options.filter();
  }

  boolean shared() {
    return TopicSyntax.isShared(filter());
  }

  /** Returns the filter of a shared subscription to a group. */
  static String filter(String group, String pattern) {
    return SHARED + group + '/' + pattern;
  }

  /** Returns the group of a shared subscription. */
  String group() {
    return filter().substring(SHARED.length(), filter().indexOf('/', SHARED.length()));
  }

  /** Returns the filter without the prefix of a shared subscription. */
  String pattern() {
    return shared() ? filter().substring(filter().indexOf('/', SHARED.length()) + 1) : filter();
  }

  Message toMessage() {
    byte[] bytes = new byte[5];
    bytes[0] =
        (byte)
            (options.qos()
                | (options.noLocal() ? 4 : 0)
                | (options.retainAsPublished() ? 8 : 0)
                | options.retainHandling() << 4);
    for (int i = 0; i < 4; i++) {
      bytes[1 + i] = (byte) (identifier >>> (8 * i));
    }
    return Message.of(bytes);
  }

  static GrantedSubscription of(String filter, Message message) {
    byte[] bytes = message.payload();
    int flags = bytes[0];
    int identifier = 0;
    for (int i = 0; i < 4; i++) {
      identifier |= (bytes[1 + i] & 0xFF) << (8 * i);
    }
    return new GrantedSubscription(
        new ClientPacket.Filter(
            filter, flags & 3, (flags & 4) != 0, (flags & 8) != 0, flags >> 4 & 3),
        identifier);
  }
}
