package io.blipmq.bench;

import io.blipmq.api.BlipException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;

/**
 * The parameters of a run.
 *
 * @param target the broker's address
 * @param apiKey the API key, if the target is a BlipMQ broker that requires one
 * @param shape the connections, topics and messages
 * @param flow the amount and rate of messages
 */
public record Plan(URI target, Optional<String> apiKey, Shape shape, Flow flow) {
  private static final int MAX_CONNECTIONS = 10_000;
  private static final int MAX_STREAMS = 1 << 12;
  private static final int MAX_UNCONFIRMED = 0xFFFF;

  /**
   * The connections, topics and messages. Every subscriber gets every message of every topic.
   *
   * @param publishers the number of publishing connections, at least 1
   * @param subscribers the number of subscribing connections, at least 0
   * @param topics the number of topics; each publisher publishes to all of them in turn
   * @param messageBytes the size of each payload, at least 16
   * @param qos 0, or 1 to have each publish confirmed
   */
  public record Shape(int publishers, int subscribers, int topics, int messageBytes, int qos) {
    /** The smallest payload that holds a message's time, publisher and number. */
    public static final int MIN_MESSAGE_BYTES = LoadPublisher.STAMP_BYTES;

    public Shape {
      within("publishers", publishers, 1, MAX_CONNECTIONS);
      within("subscribers", subscribers, 0, MAX_CONNECTIONS);
      within("topics", topics, 1, MAX_STREAMS);
      within("msg-size", messageBytes, MIN_MESSAGE_BYTES, 64 << 20);
      within("qos", qos, 0, 1);
      if ((long) publishers * topics > MAX_STREAMS) {
        throw new BlipException.InvalidRequest(
            publishers
                + " publishers to "
                + topics
                + " topics each make "
                + (long) publishers * topics
                + " streams; use at most "
                + MAX_STREAMS);
      }
    }
  }

  /**
   * The amount and rate of messages.
   *
   * @param messages the total number; 0 to send for the whole duration
   * @param duration how long to send; zero to send all messages
   * @param rate messages per second, for all publishers together; 0 for no limit
   * @param window the maximum number of a publisher's messages that are unconfirmed (QoS 1), or
   *     that some subscriber has not received (QoS 0); 0 for no limit
   * @param warmup how long to send messages before measuring
   */
  public record Flow(long messages, Duration duration, double rate, int window, Duration warmup) {
    public Flow {
      within("window", window, 0, Integer.MAX_VALUE);
      if (messages < 0 || duration.isNegative() || warmup.isNegative()) {
        throw new BlipException.InvalidRequest("messages, duration and warmup: use 0 or more");
      }
      if (!(rate >= 0) || Double.isInfinite(rate)) {
        throw new BlipException.InvalidRequest("rate " + rate + "; use 0 or more");
      }
      if (messages == 0 && duration.isZero()) {
        throw new BlipException.InvalidRequest(
            "neither messages nor a duration; say how many to send, or for how long");
      }
    }
  }

  public Plan {
    if (shape.qos > 0) {
      within("window with --qos 1", flow.window, 1, MAX_UNCONFIRMED);
    }
  }

  private static void within(String what, int value, int from, int to) {
    if (value < from || value > to) {
      throw new BlipException.InvalidRequest(what + " is " + value + "; use " + from + " to " + to);
    }
  }
}
