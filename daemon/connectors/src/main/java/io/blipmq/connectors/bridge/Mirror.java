package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.connectors.group.ConnectorGroups;
import io.blipmq.connectors.group.Waits;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Follows the {@code in} patterns of a mirror as one subscriber without a group, so the source
 * stores nothing for it. Its own thread does the work; any thread may read its state.
 *
 * <p>The client resumes that subscriber after a cut or a failover, and its gaps go on to the local
 * subscribers. The position lives only in the client, so each new subscription is a gap too. That
 * gap is reported once the subscription exists, when nothing more can be missed.
 *
 * <p>It has its own connection, because a failure of the outgoing direction must cause no gap.
 */
final class Mirror {
  /** A mirror stays ready through an outage of this length, such as an election. */
  private static final Duration MAX_OUTAGE = Duration.ofSeconds(10);

  private static final Duration MAX_RECONNECT_WAIT = Duration.ofSeconds(2);
  private static final Duration IDLE_WAIT = Duration.ofSeconds(1);
  private static final int MAX_BATCH = 512;

  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(3);

  /** Lets the mirror's thread take the messages that came just before a probe's answer. */
  private static final Duration HANDOVER = Duration.ofMillis(100);

  final ConnectionLoop loop;
  final MirrorLag lag;
  private final ConnectOptions source;
  private final List<String> patterns;
  private final MirrorWriter writer;
  private final Warnings warnings;
  private volatile boolean synced;

  Mirror(
      String name,
      ConnectOptions source,
      List<String> patterns,
      MirrorWriter writer,
      Warnings warnings) {
    this.loop = new ConnectionLoop(name, MAX_RECONNECT_WAIT);
    this.lag = new MirrorLag(System::nanoTime, InstantSource.system(), warnings);
    this.source = source;
    this.patterns = patterns;
    this.writer = writer;
    this.warnings = warnings;
  }

  void start(CompletableFuture<?> closed) {
    var ignored = closed.thenRun(writer.reserve(patterns));
    // A subscriber that resumes while the source is away must not wait for this notice.
    writer.reportLoss(patterns);
    loop.start(this::follow, () -> false);
  }

  boolean isReady() {
    return synced && loop.wasUpWithin(MAX_OUTAGE);
  }

  private void follow(CompletableFuture<String> ended) throws InterruptedException {
    try (BlipMQ remote = loop.connect(source, event -> {});
        Consumer consumer = subscribe(remote)) {
      var ignored = ended.thenRun(consumer::close);
      lag.limitTo(Duration.ZERO);
      if (synced) {
        missed(Gap.possible("the subscription had ended"));
      } else {
        writer.reportLoss(patterns);
      }
      copyValues(consumer);
      loop.established();
      synced = true;
      Supervisor.startDuty("blipmq-bridge-probe", () -> probe(remote, ended));
      while (!ended.isDone()) {
        List<Delivery> batch = consumer.receiveBatch(MAX_BATCH, IDLE_WAIT);
        lag.received(batch);
        acknowledge(consumer, batch);
        batch.forEach(writer::write);
        writer.finish();
        lag.written(batch);
        lag.report(loop.isUp());
      }
    }
  }

  /** Tells an idle source from a slow link, with a request that every source answers at once. */
  private void probe(BlipMQ remote, CompletableFuture<String> ended) {
    while (!ended.isDone()) {
      try {
        if (loop.isUp()) {
          lag.probeSent();
          var ignored = ConnectionLoop.client(remote).brokerId();
          Waits.atMost(HANDOVER, ended);
          lag.probeAnswered();
        }
      } catch (BlipException e) {
        // Without an answer, the lag grows.
      }
      Waits.atMost(PROBE_INTERVAL, ended);
    }
  }

  private Consumer subscribe(BlipMQ remote) {
    SubscribeOptions options =
        SubscribeOptions.unnamed()
            .withRemovals()
            .withPublicationOrder()
            .withAckDeadline(Duration.ofHours(1))
            .withGapListener(this::missed);
    return ConnectionLoop.client(remote).follow(patterns, options);
  }

  /** Copies the first set of values. The client derives the removals of later sets itself. */
  private void copyValues(Consumer consumer) throws InterruptedException {
    Set<String> absent = writer.topicsWithValue(patterns);
    for (int count = 1; ; count++) {
      Delivery next = consumer.receiveRetained(ConnectorGroups.FOREVER).orElse(null);
      if (next == null) {
        break;
      }
      acknowledge(consumer, List.of(next));
      writer.write(next);
      if (MirrorWriter.changesValue(next)) {
        absent.remove(next.topic());
      }
      if (count % MAX_BATCH == 0) {
        writer.finish();
      }
    }
    absent.forEach(writer::remove);
    writer.finish();
  }

  /** Comes before the write, because a redelivery would be out of order, and a failure is a gap. */
  private static void acknowledge(Consumer consumer, List<Delivery> batch) {
    List<Delivery> unsettled =
        batch.stream()
            .filter(one -> !one.isRetained() && one.message().qos() == QoS.AT_LEAST_ONCE)
            .toList();
    if (!unsettled.isEmpty()) {
      consumer.ack(unsettled);
    }
  }

  private void missed(Gap gap) {
    warnings.raise(
        "gap",
        "The mirror has told its subscribers that "
            + gap
            + ". If this happens without a restart or a failover, give the source's topics a longer"
            + " history.",
        Duration.ofMinutes(10));
    writer.reportLoss(patterns);
  }
}
