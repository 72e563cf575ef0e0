package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Delivery;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.PublishResult;
import io.blipmq.api.QoS;
import io.blipmq.api.Topic;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.BridgeHost;
import io.blipmq.api.internal.BrokerTables;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the deliveries of a {@link Mirror} to the local broker, in their order. Only the
 * mirror's thread may use it.
 *
 * <p>A message that the broker refuses becomes a gap for its topic. If it was retained, the
 * outdated value is removed, and the new one is tried again while the refusal is for lack of room.
 */
final class MirrorWriter {
  /**
   * All topics wait behind a full one, so the wait is short, and is not repeated soon if it fails.
   */
  private static final PublishOptions WAIT_FOR_ROOM =
      PublishOptions.defaults().withDeadline(Duration.ofSeconds(1));

  private static final long NO_WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_OWED_BYTES = 8 << 20;

  /**
   * Mirrors may share a name, so only the number of bridges that a message has crossed shows a
   * loop.
   */
  private static final int MAX_BRIDGES = 16;

  private static final String MAKE_ROOM =
      "Give this broker more room: a journal (wal.enabled, wal.max_bytes) for backlogs, or more"
          + " heap. queues.evict_unread_topics and mqtt.max_session_expiry_ms limit what it keeps"
          + " for clients that have left.";
  private static final String RAISE_LIMITS =
      "Correct the message at its source, or give this broker limits as high as the source's.";

  private final String bridge;
  private final BlipMQ local;
  private final BridgeState state;
  private final BridgeHost<Message> host;
  private final Drops drops;
  private final Forwarder.Counters counters;
  private final List<Write> pending = new ArrayList<>();

  /** The current values for which the broker had no room, by topic. */
  private final Map<String, Delivery> owed = new LinkedHashMap<>();

  private long owedBytes;
  private long retryAtNanos = System.nanoTime();
  private long waitsFromNanos = System.nanoTime();

  private record Write(Delivery delivery, CompletableFuture<PublishResult> result) {}

  MirrorWriter(
      String bridge, BlipMQ local, BridgeState state, Drops drops, Forwarder.Counters counters) {
    this.bridge = bridge;
    this.local = local;
    this.state = state;
    this.host =
        state
            .host()
            .orElseThrow(() ->
                new BlipException.InvalidRequest(
                    "a mirror runs in its broker's process; use BlipMQ.open, or configure it in the"
                        + " daemon"));
    this.drops = drops;
    this.counters = counters;
  }

  static boolean changesValue(Delivery delivery) {
    return delivery.isRetained() || delivery.headers().getOrNull(BrokerTables.WAS_RETAINED) != null;
  }

  /** Gives the local subscribers of the patterns one gap. Any thread. */
  void reportLoss(List<String> patterns) {
    host.reportLoss(patterns.toArray(String[]::new));
  }

  /** See {@link BridgeHost#mirror}. Any thread. */
  Runnable reserve(List<String> patterns) {
    return host.mirror(patterns);
  }

  /** Returns a new set of the matching topics that have a value, or are owed one. */
  Set<String> topicsWithValue(List<String> patterns) {
    awaitPending();
    return Stream.concat(state.retained().keySet().stream(), owed.keySet().stream())
        .filter(topic -> patterns.stream().anyMatch(pattern -> TopicName.matches(pattern, topic)))
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** Publishes a delivery, without waiting for the journal. */
  void write(Delivery delivery) {
    if (delivery.isRetained() && delivery.size() == 0) {
      remove(delivery.topic());
      return;
    }
    CompletableFuture<PublishResult> result;
    try {
      Message copy = copy(delivery);
      if (delivery.isRetained() && isSame(copy, state.retained().get(delivery.topic()))) {
        return;
      }
      result = publish(delivery.topic(), changesValue(delivery) ? retained(copy) : copy);
    } catch (BlipException e) {
      result =
          CompletableFuture.completedFuture(
              new PublishResult.Refused(e.code(), String.valueOf(e.getMessage())));
    }
    pending.add(new Write(delivery, result));
    if (result.isDone() && !result.join().accepted()) {
      // The gap must come before the next message.
      awaitPending();
    }
  }

  /** The source has deduplicated already; doing so again could drop a message without a gap. */
  private Message copy(Delivery delivery) {
    if (delivery.headers().get(Forwarder.PASSED).orElse("").split(" ", -1).length >= MAX_BRIDGES) {
      throw new BlipException.InvalidRequest(
          "it has crossed " + MAX_BRIDGES + " bridges, so some brokers probably mirror each other");
    }
    Message message =
        delivery.message().toBuilder()
            .headers(delivery.headers().without(Message.DEDUP_ID))
            .build();
    long deadlineNanos = Incoming.deadlineNanos(message, message.ttlMillis());
    return Forwarder.marked(Incoming.endingAt(message, deadlineNanos), bridge)
        .qos(delivery.isRetained() ? QoS.AT_LEAST_ONCE : message.qos())
        .build();
  }

  private static Message retained(Message message) {
    return message.toBuilder().retained().build();
  }

  private static boolean isSame(Message value, @Nullable Message own) {
    return own != null
        && value.createdMillis() == own.createdMillis()
        && (value.ttlMillis() == 0) == (own.ttlMillis() == 0)
        && value.key().equals(own.key())
        && value.buffer().equals(own.buffer())
        && value.headers().with(BrokerTables.WAS_RETAINED, "1").equals(own.headers());
  }

  private CompletableFuture<PublishResult> publish(String name, Message message) {
    Topic topic = local.topic(name, WAIT_FOR_ROOM);
    CompletableFuture<PublishResult> result = topic.tryPublishAsync(message);
    if (result.isDone() && isFull(result.join()) && System.nanoTime() - waitsFromNanos >= 0) {
      try {
        return CompletableFuture.completedFuture(
            new PublishResult.Accepted(topic.publishAsync(message).join()));
      } catch (CompletionException e) {
        waitsFromNanos = System.nanoTime() + NO_WAIT_NANOS;
      }
    }
    return result;
  }

  private static boolean isFull(PublishResult result) {
    return result instanceof PublishResult.Refused refused && refused.isFull();
  }

  /** Removes a topic's value without a message, as the source has. */
  void remove(String topic) {
    awaitPending();
    forgetOwed(topic);
    Message own = state.retained().get(topic);
    // The broker removes an expired value itself, without a new scan for its subscribers.
    if (own != null && !state.hasExpired(state.withTrueAge(own))) {
      host.removeRetained(topic);
    }
  }

  /** Waits for the outcome of all writes, and retries the owed values if that is due. */
  void finish() {
    awaitPending();
    if (!owed.isEmpty() && System.nanoTime() - retryAtNanos >= 0) {
      List<Write> retries = new ArrayList<>();
      owed.forEach((topic, value) ->
          retries.add(new Write(value, local.topic(topic).tryPublishAsync(retained(copy(value))))));
      retries.stream()
          .filter(retry -> !isFull(retry.result().join()))
          .forEach(retry -> forgetOwed(retry.delivery().topic()));
      retryAtNanos = System.nanoTime() + RETRY_NANOS;
    }
  }

  private void awaitPending() {
    List<Write> writes = List.copyOf(pending);
    pending.clear();
    Set<String> outdated = new HashSet<>();
    for (Write write : writes) {
      Delivery delivery = write.delivery();
      if (changesValue(delivery)) {
        forgetOwed(delivery.topic());
        outdated.remove(delivery.topic());
      }
      if (write.result().join() instanceof PublishResult.Refused refusal) {
        refused(delivery, refusal);
        if (changesValue(delivery)) {
          outdated.add(delivery.topic());
        }
      } else {
        counters.forwarded().increment();
      }
    }
    outdated.forEach(host::removeRetained);
  }

  private void refused(Delivery delivery, PublishResult.Refused refusal) {
    if (refusal.code() == ErrorCode.SHUTTING_DOWN) {
      // The next start reports this loss, and corrects the values.
      throw BlipException.of(refusal.code(), refusal.reason());
    }
    drops.add(delivery.topic(), refusal.reason(), refusal.isFull() ? MAKE_ROOM : RAISE_LIMITS);
    counters.refused().increment();
    host.reportLoss(delivery.topic());
    if (refusal.isFull() && changesValue(delivery) && owedBytes < MAX_OWED_BYTES) {
      owed.put(delivery.topic(), delivery);
      owedBytes += delivery.message().memoryBytes();
    }
  }

  private void forgetOwed(String topic) {
    Delivery value = owed.remove(topic);
    owedBytes -= value == null ? 0 : value.message().memoryBytes();
  }
}
