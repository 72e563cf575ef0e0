package io.blipmq.benchmarks.network;

import java.util.List;
import java.util.stream.Stream;

/** A load that brokers are measured under, and the brokers that take part. */
enum Workload {
  QOS0_1_TO_1("W1", "", "--window 2000"),
  QOS0_4_TO_4("W2", "", "--publishers 4 --subscribers 4 --window 500"),
  QOS1_1_TO_1("W3", "interval_ms:20", "--qos 1 --window 100"),
  QOS1_4_TO_4("W3_FOUR", "interval_ms:20", "--publishers 4 --subscribers 4 --qos 1 --window 100"),
  LARGE_MESSAGES("W5", "", "--msg-size 16384 --window 1000"),
  LATENCY_QOS0("W4", "", "--rate 5000"),
  LATENCY_QOS1("W4_JOURNAL", "interval_ms:20", "--rate 5000 --qos 1"),

  /** 5,000 messages a second, without a warm-up. */
  LATENCY_AFTER_START("W4_COLD", "interval_ms:20", ""),

  /** 1,000 connections, each with its own topic and 10 messages a second. */
  BUSY_CONNECTIONS("W6_BUSY", "", ""),

  /** The resident memory for each of 10,000 connections. */
  IDLE_CONNECTIONS("W6", "", ""),
  FSYNC_1_UNCONFIRMED("W7", "always", "--qos 1 --subscribers 0 --window 1"),
  FSYNC_100_UNCONFIRMED("W7_WINDOW", "always", "--qos 1 --subscribers 0 --window 100"),
  FSYNC_16_PUBLISHERS(
      "W7_SIXTEEN", "always", "--publishers 16 --qos 1 --subscribers 0 --window 100");

  /** The name in earlier releases, which still selects the workload. */
  final String alias;

  /** The fsync policy; empty if the broker writes nothing to disk. */
  final String fsync;

  private final String arguments;

  Workload(String alias, String fsync, String arguments) {
    this.alias = alias;
    this.fsync = fsync;
    this.arguments = arguments;
  }

  /**
   * Whether publishers can outrun the subscribers, because they wait only for confirmations. A
   * short run hides that, so these workloads run longer and report the subscribers' lag.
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
      case QOS0_1_TO_1, QOS0_4_TO_4, LATENCY_QOS0, LARGE_MESSAGES -> allBut(Contender.JETSTREAM);
      case IDLE_CONNECTIONS -> allBut(Contender.JETSTREAM, Contender.OTHER);
      case QOS1_1_TO_1, QOS1_4_TO_4, LATENCY_QOS1 -> allBut(Contender.NATS, Contender.REDIS);
      case LATENCY_AFTER_START -> List.of(Contender.BLIPMQ_MQTT, Contender.MOSQUITTO);
      case BUSY_CONNECTIONS -> List.of(Contender.BLIPMQ_MQTT, Contender.MOSQUITTO, Contender.OTHER);
      case FSYNC_1_UNCONFIRMED, FSYNC_100_UNCONFIRMED, FSYNC_16_PUBLISHERS ->
          List.of(Contender.BLIPMQ, Contender.REDIS);
    };
  }

  private static List<Contender> allBut(Contender... absent) {
    return Stream.of(Contender.values()).filter(one -> !List.of(absent).contains(one)).toList();
  }

  /** Returns the options of {@code blipmq bench}, apart from the target and the times. */
  List<String> arguments() {
    return List.of(arguments.split(" ", -1));
  }
}
