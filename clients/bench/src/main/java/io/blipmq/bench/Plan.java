package io.blipmq.bench;

import io.blipmq.api.BlipException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;

/**
 * What a run does: to which broker, who takes part, and how it is sent.
 *
 * @param target the broker's address
 * @param apiKey for a broker of ours that wants one
 * @param shape who takes part and what goes over the connections
 * @param flow how much is sent, and when
 */
public record Plan(URI target, Optional<String> apiKey, Shape shape, Flow flow) {
  private static final int MOST_CONNECTIONS = 10_000;
  private static final int MOST_STREAMS = 1 << 12;
  private static final int MOST_UNCONFIRMED = 0xFFFF;

  /**
   * Who takes part. Every subscriber gets every message of every topic.
   *
   * @param publishers connections that publish, from 1
   * @param subscribers connections that read, from 0
   * @param topics how many; each publisher publishes to all of them in turn
   * @param messageBytes the size of each payload, at least 16
   * @param qos 0, or 1: each publish is confirmed
   */
  public record Shape(int publishers, int subscribers, int topics, int messageBytes, int qos) {
    /** The smallest payload that holds a message's time, publisher and number. */
    public static final int MIN_MESSAGE_BYTES = LoadPublisher.STAMP_BYTES;

    public Shape {
      within("publishers", publishers, 1, MOST_CONNECTIONS);
      within("subscribers", subscribers, 0, MOST_CONNECTIONS);
      within("topics", topics, 1, MOST_STREAMS);
      within("msg-size", messageBytes, MIN_MESSAGE_BYTES, 64 << 20);
      within("qos", qos, 0, 1);
      if ((long) publishers * topics > MOST_STREAMS) {
        throw new BlipException.InvalidRequest(
            publishers
                + " publishers to "
                + topics
                + " topics each make "
                + (long) publishers * topics
                + " streams; use at most "
                + MOST_STREAMS);
      }
    }
  }

  /**
   * How it is sent.
   *
   * @param messages how many in all; 0 for as many as go out in the duration
   * @param duration for how long; zero until all messages are sent
   * @param rate messages a second, all publishers together; 0 for as fast as it goes
   * @param window the most messages of a publisher that are not confirmed (QoS 1), or that not all
   *     subscribers have got (QoS 0); 0 for any number
   * @param warmup for how long messages are sent first that do not count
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
      within("window with --qos 1", flow.window, 1, MOST_UNCONFIRMED);
    }
  }

  private static void within(String what, int value, int from, int to) {
    if (value < from || value > to) {
      throw new BlipException.InvalidRequest(what + " is " + value + "; use " + from + " to " + to);
    }
  }
}
