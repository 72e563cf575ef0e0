package io.blipmq.benchmarks.network;

import java.util.List;
import java.util.stream.Stream;

/** What is done with a broker, and who does it. */
enum Workload {
  W1("1 to 1, QoS 0", "", "--window 2000"),
  W2("4 to 4, QoS 0", "", "--publishers 4 --subscribers 4 --window 500"),
  W3("1 to 1, QoS 1, 100 unconfirmed", "interval_ms:20", "--qos 1 --window 100"),
  W3_FOUR(
      "4 to 4, QoS 1, 100 unconfirmed",
      "interval_ms:20",
      "--publishers 4 --subscribers 4 --qos 1 --window 100"),
  W4("1 to 1, 5,000 a second", "", "--rate 5000"),
  W4_COLD("5,000 a second, from the start", "interval_ms:20", ""),
  W4_JOURNAL("1 to 1, 5,000 a second, QoS 1", "interval_ms:20", "--rate 5000 --qos 1"),
  W5("1 to 1, 16 KiB, QoS 0", "", "--msg-size 16384 --window 1000"),
  W6("10,000 idle connections", "", ""),
  W6_BUSY("1,000 connections, 10 a second each", "", ""),
  W7("fsync, 1 publisher, 1 unconfirmed", "always", "--qos 1 --subscribers 0 --window 1"),
  W7_WINDOW(
      "fsync, 1 publisher, 100 unconfirmed", "always", "--qos 1 --subscribers 0 --window 100"),
  W7_SIXTEEN(
      "fsync, 16 publishers, 100 unconfirmed each",
      "always",
      "--publishers 16 --qos 1 --subscribers 0 --window 100");

  final String title;

  /** When what is published is to be on the disk; empty where nothing is written. */
  final String fsync;

  private final String arguments;

  Workload(String title, String fsync, String arguments) {
    this.title = title;
    this.fsync = fsync;
    this.arguments = arguments;
  }

  /**
   * Who takes part. Mosquitto and HiveMQ keep QoS 1 in memory; JetStream syncs its files every two
   * minutes.
   */
  List<Contender> contenders() {
    return switch (this) {
      case W1, W2, W4, W5 -> allBut(Contender.JETSTREAM);
      case W6 -> allBut(Contender.JETSTREAM, Contender.OTHER);
      case W3, W3_FOUR, W4_JOURNAL ->
          List.of(
              Contender.BLIPMQ,
              Contender.BLIPMQ_MQTT,
              Contender.JETSTREAM,
              Contender.MOSQUITTO,
              Contender.HIVEMQ,
              Contender.OTHER);
      case W4_COLD -> List.of(Contender.BLIPMQ_MQTT, Contender.MOSQUITTO);
      case W6_BUSY -> List.of(Contender.BLIPMQ_MQTT, Contender.MOSQUITTO, Contender.OTHER);
      case W7, W7_WINDOW, W7_SIXTEEN -> List.of(Contender.BLIPMQ, Contender.REDIS);
    };
  }

  private static List<Contender> allBut(Contender... absent) {
    return Stream.of(Contender.values()).filter(one -> !List.of(absent).contains(one)).toList();
  }

  /** The options of {@code blipmq bench} beside the target and the duration. */
  List<String> arguments() {
    return List.of(arguments.split(" ", -1));
  }
}
