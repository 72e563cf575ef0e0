package io.blipmq.bench;

import io.blipmq.api.BlipException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/** How a kind of broker is spoken to. It looks at packets where they lie, and makes no objects. */
abstract class Dialect {
  private final Plan plan;
  private final InetSocketAddress address;
  private final List<String> topics;

  /** For the plan's target; the port is for one that names none. */
  Dialect(Plan plan, int defaultPort) {
    URI target = plan.target();
    if (target.getHost() == null) {
      throw new BlipException.InvalidRequest(
          "target \"%s\" has no host; use %s://host:port".formatted(target, target.getScheme()));
    }
    int port = target.getPort() < 0 ? defaultPort : target.getPort();
    this.plan = plan;
    this.address = InetSocketAddress.createUnresolved(target.getHost(), port);
    String run = Long.toString(ThreadLocalRandom.current().nextLong(1L << 40), Character.MAX_RADIX);
    this.topics =
        IntStream.range(0, plan.shape().topics())
            .mapToObj(i -> "bench-%s/%04d".formatted(run, i))
            .toList();
  }

  /**
   * The protocol of a plan's target.
   *
   * @throws BlipException.InvalidRequest if it has no address of one
   */
  static Dialect of(Plan plan) {
    return switch (String.valueOf(plan.target().getScheme())) {
      case "blip" -> new NativeDialect(plan);
      case "mqtt" -> new MqttDialect(plan);
      case "nats" -> new NatsDialect(plan);
      case "redis" -> new RedisDialect(plan);
      default ->
          throw new BlipException.InvalidRequest(
              "target \"%s\"; use blip://, mqtt://, nats:// or redis://host:port"
                  .formatted(plan.target()));
    };
  }

  final Plan plan() {
    return plan;
  }

  final InetSocketAddress address() {
    return address;
  }

  /** Their names are of one length, and have the same first level. */
  final List<String> topics() {
    return topics;
  }

  /** The topic if there is one, else a pattern that matches all, with that wildcard. */
  final String allTopics(String wildcard) {
    String first = topics.getFirst();
    return topics.size() == 1 ? first : first.substring(0, first.indexOf('/') + 1) + wildcard;
  }

  final boolean confirms() {
    return plan.shape().qos() > 0;
  }

  /** Says hello, and has a subscriber get all topics. */
  abstract void open(LoadConnection loadConnection, int index) throws IOException;

  /** A whole packet that publishes to a topic; those of one publisher are of one length. */
  abstract byte[] packet(int publisher, String topic);

  /** What stands behind the payload in a packet. */
  int trailerBytes() {
    return 0;
  }

  /** Where confirmations have numbers: writes that of a message into its packet. */
  void number(ByteBuffer packets, int payload, long number) {}

  /**
   * Takes whole packets, and leaves what is not whole.
   *
   * @throws IOException if the broker refuses something, or speaks another language
   */
  abstract void parse(ByteBuffer in, LoadConnection from) throws IOException;

  /** Has the broker forget what was made for the load. */
  void end() throws IOException {}
}
