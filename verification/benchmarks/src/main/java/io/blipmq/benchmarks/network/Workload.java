package io.blipmq.benchmarks.network;

import static io.blipmq.bench.Setup.Transport.EVENT_STREAM;
import static io.blipmq.bench.Setup.Transport.POSTED_EVENT_STREAM;
import static io.blipmq.bench.Setup.Transport.TCP;
import static io.blipmq.bench.Setup.Transport.WEBSOCKET;

import io.blipmq.bench.Plan;
import io.blipmq.bench.Setup;
import io.blipmq.bench.Setup.Transport;
import io.blipmq.benchmarks.Names;
import java.net.URI;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A load that brokers are measured under, and the brokers that take part. */
enum Workload {
  QOS0_1_TO_1("W1", TCP, shape(1, 1, 0), 2_000, 0),
  QOS0_4_TO_4("W2", TCP, shape(4, 4, 0), 500, 0),
  LARGE_MESSAGES("W5", TCP, new Plan.Shape(1, 1, 1, 16_384, 0), 1_000, 0),
  QOS1_1_TO_1("W3", TCP, shape(1, 1, 1), 100, 0),
  QOS1_4_TO_4("W3_FOUR", TCP, shape(4, 4, 1), 100, 0),
  QOS0_1_TO_100("F100", TCP, shape(1, 100, 0), 500, 0),
  QOS0_1_TO_1000("F1000", TCP, shape(1, 1_000, 0), 100, 0),
  QOS1_1_TO_100("F100_JOURNAL", TCP, shape(1, 100, 1), 100, 0),
  LATENCY_1_TO_1000("F1000_RATE", TCP, shape(1, 1_000, 0), 100, 20),
  WEBSOCKET_1_TO_1("WS1", WEBSOCKET, shape(1, 1, 0), 2_000, 0),
  WEBSOCKET_1_TO_100("WS100", WEBSOCKET, shape(1, 100, 0), 500, 0),
  WEBSOCKET_1_TO_1000("WS1000", WEBSOCKET, shape(1, 1_000, 0), 100, 0),
  EVENTS_1_TO_100("E100", EVENT_STREAM, shape(1, 100, 0), 500, 0),
  EVENTS_1_TO_1000("E1000", EVENT_STREAM, shape(1, 1_000, 0), 100, 0),
  EVENTS_POSTED_1_TO_100("E100_POSTED", POSTED_EVENT_STREAM, shape(1, 100, 0), 500, 0),
  LATENCY_QOS0("W4", TCP, shape(1, 1, 0), 1_024, 5_000),
  LATENCY_QOS1("W4_JOURNAL", TCP, shape(1, 1, 1), 1_024, 5_000),

  /** One connection that receives its own messages, without a warm-up. */
  LATENCY_AFTER_START("W4_COLD", TCP, shape(1, 1, 0), 0, 5_000),

  /** 1,000 connections, each with its own topic and 10 messages a second. */
  BUSY_CONNECTIONS("W6_BUSY", TCP, shape(1_000, 1_000, 0), 0, 10_000),

  /** The resident memory for each of 10,000 connections. */
  IDLE_CONNECTIONS("W6", TCP, shape(1, 10_000, 0), 0, 0),
  FSYNC_1_UNCONFIRMED("W7", TCP, shape(1, 0, 1), 1, 0),
  FSYNC_100_UNCONFIRMED("W7_WINDOW", TCP, shape(1, 0, 1), 100, 0),
  FSYNC_16_PUBLISHERS("W7_SIXTEEN", TCP, shape(16, 0, 1), 100, 0);

  /** Confirmations alone would let a publisher run minutes ahead of 100 subscribers. */
  private static final int FAN_OUT_MAX_LAG = 500;

  /** A short name that also selects the workload. */
  final String alias;

  final Transport transport;

  @SuppressWarnings("ImmutableEnumChecker") // a shape is a record of numbers
  final Plan.Shape shape;

  /** Messages a second; 0 for no limit. */
  final int rate;

  private final int window;

  Workload(String alias, Transport transport, Plan.Shape shape, int window, int rate) {
    this.alias = alias;
    this.transport = transport;
    this.shape = shape;
    this.window = window;
    this.rate = rate;
  }

  private static Plan.Shape shape(int publishers, int subscribers, int qos) {
    return new Plan.Shape(publishers, subscribers, 1, 256, qos);
  }

  /** Returns the workloads in a comma-separated list of workloads and groups. */
  static List<Workload> select(String names) {
    return Pattern.compile(",").splitAsStream(names).flatMap(Workload::named).distinct().toList();
  }

  private static Stream<Workload> named(String name) {
    return switch (name) {
      case "throughput" -> EnumSet.range(QOS0_1_TO_1, QOS1_4_TO_4).stream();
      case "fan-out" -> EnumSet.range(QOS0_1_TO_100, EVENTS_POSTED_1_TO_100).stream();
      case "latency" -> EnumSet.range(LATENCY_QOS0, BUSY_CONNECTIONS).stream();
      case "fsync" -> EnumSet.range(FSYNC_1_UNCONFIRMED, FSYNC_16_PUBLISHERS).stream();
      default -> Names.select(name, values(), workload -> workload.alias).stream();
    };
  }

  /** Returns the fsync policy; empty if the broker writes nothing to disk. */
  String fsync() {
    if (shape.subscribers() == 0) {
      return "always";
    }
    return shape.qos() == 1 || this == LATENCY_AFTER_START ? "interval_ms:20" : "";
  }

  /** Whether the result depends on what the broker has done before. */
  boolean needsFreshBroker() {
    return this == LATENCY_AFTER_START || this == BUSY_CONNECTIONS || this == IDLE_CONNECTIONS;
  }

  /**
   * Whether publishers can outrun the subscribers, because they wait only for confirmations. The
   * rate hides that, so these workloads also report the subscribers' lag.
   */
  boolean canLag() {
    return this == QOS1_1_TO_1 || this == QOS1_4_TO_4;
  }

  /**
   * Returns the brokers that take part. Mosquitto and HiveMQ keep QoS 1 messages in memory, and
   * JetStream syncs its files every two minutes.
   */
  List<Contender> contenders() {
    return switch (this) {
      case QOS0_1_TO_1,
          QOS0_4_TO_4,
          LARGE_MESSAGES,
          QOS0_1_TO_100,
          QOS0_1_TO_1000,
          LATENCY_1_TO_1000,
          LATENCY_QOS0 ->
          brokersBut(Contender.JETSTREAM);
      case IDLE_CONNECTIONS -> brokersBut(Contender.JETSTREAM, Contender.OTHER);
      case QOS1_1_TO_1, QOS1_4_TO_4, QOS1_1_TO_100, LATENCY_QOS1 ->
          brokersBut(Contender.NATS, Contender.REDIS);
      case LATENCY_AFTER_START -> List.of(Contender.BLIPMQ_MQTT, Contender.MOSQUITTO);
      case BUSY_CONNECTIONS, WEBSOCKET_1_TO_1, WEBSOCKET_1_TO_100, WEBSOCKET_1_TO_1000 ->
          List.of(Contender.BLIPMQ_MQTT, Contender.MOSQUITTO, Contender.OTHER);
      case EVENTS_1_TO_100, EVENTS_1_TO_1000, EVENTS_POSTED_1_TO_100 ->
          List.of(Contender.BLIPMQ, Contender.NCHAN);
      case FSYNC_1_UNCONFIRMED, FSYNC_100_UNCONFIRMED, FSYNC_16_PUBLISHERS ->
          List.of(Contender.BLIPMQ, Contender.REDIS);
    };
  }

  private static List<Contender> brokersBut(Contender... absent) {
    return Stream.of(Contender.values())
        .filter(one -> one != Contender.NCHAN && !List.of(absent).contains(one))
        .toList();
  }

  Plan plan(URI target, Duration warmUp, Duration measured) {
    return new Plan(
        target, Optional.empty(), shape, new Plan.Flow(0, measured, rate, window, warmUp));
  }

  Setup setup(Optional<ProcessHandle> broker) {
    return new Setup(transport, this == QOS1_1_TO_100 ? FAN_OUT_MAX_LAG : 0, broker);
  }
}
