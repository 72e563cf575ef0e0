package io.blipmq.benchmarks.embedded;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.util.ArrayList;
import java.util.List;

/** The shape of one exchange, in which every consumer receives every message. */
public enum Workload {
  ONE_TO_ONE("P1", 1, 1, 1, 1_024, 200_000),
  TEN_TO_TEN("P2", 10, 10, 1, 1_024, 1_000_000),
  ONE_TO_ONE_BATCHES("P3", 1, 1, 100, 1_024, 1_000_000),
  TWO_TO_TWO_BATCHES("P5", 2, 2, 50, 1_024, 1_000_000),
  LARGE_MESSAGES("P4", 1, 1, 1, 1 << 20, 1_000),

  /** Publishes one message repeatedly, so that only the broker allocates. */
  REUSED_MESSAGE("P6", 1, 1, 1, 1_024, 500_000),
  REUSED_MESSAGE_BATCHES("P6_BATCHES", 1, 1, 100, 1_024, 500_000);

  /** The most messages that a consumer takes at once in a workload without batches. */
  private static final int TAKE = 1_024;

  /** A short name, which also selects the workload. */
  final String alias;

  final int publishers;
  final int consumers;

  /** The number of messages that a publisher hands over at once. */
  final int batch;

  final int payloadBytes;

  /** The number of messages that all consumers together receive in an exchange. */
  final int deliveries;

  /** The number of messages that each publisher publishes in an exchange. */
  final int messages;

  Workload(
      String alias, int publishers, int consumers, int batch, int payloadBytes, int deliveries) {
    this.alias = alias;
    this.publishers = publishers;
    this.consumers = consumers;
    this.batch = batch;
    this.payloadBytes = payloadBytes;
    this.deliveries = deliveries;
    this.messages = deliveries / publishers / consumers;
  }

  /** Returns how far a consumer may fall behind before publishers wait; a power of two. */
  int capacity() {
    return copies() ? 64 : 65_536;
  }

  /** Returns the most messages that a consumer takes at once. */
  int take() {
    return batch > 1 ? batch : Math.min(TAKE, capacity());
  }

  /** Whether the publisher copies each payload, as if it had come from elsewhere. */
  boolean copies() {
    return this == LARGE_MESSAGES;
  }

  /** Whether each publish has a new message. */
  boolean makesMessages() {
    return this != REUSED_MESSAGE && this != REUSED_MESSAGE_BATCHES;
  }

  /** Returns a new QoS 0 message. */
  Message message(byte[] payload) {
    return Message.builder(copies() ? payload.clone() : payload).qos(QoS.AT_MOST_ONCE).build();
  }

  /** Returns a batch of new QoS 0 messages. */
  List<Message> batch(byte[] payload) {
    List<Message> made = new ArrayList<>(batch);
    for (int i = 0; i < batch; i++) {
      made.add(message(payload));
    }
    return made;
  }
}
