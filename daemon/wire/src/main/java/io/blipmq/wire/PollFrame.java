package io.blipmq.wire;

import io.blipmq.api.Message;

/**
 * The frames that are specific to version 1. HELLO, AUTH, NACK, PING and PONG are in {@link
 * ClientFrame} and {@link ServerFrame}. The QoS is not validated here, because an empty topic must
 * be reported before an invalid QoS.
 */
public sealed interface PollFrame {
  /** Carries one message. Version 1 has no keys, headers or times. */
  record Publish(int qos, String topic, Message message) implements PollFrame {}

  record Subscribe(String topic, int qos) implements PollFrame {}

  /** From a client, acknowledges a delivery. From a server, answers a request. */
  record Ack(long subscription) implements PollFrame {}

  record Poll(long subscription) implements PollFrame {}
}
