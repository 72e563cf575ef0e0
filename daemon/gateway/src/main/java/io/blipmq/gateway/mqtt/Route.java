package io.blipmq.gateway.mqtt;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The options for delivering one topic to a client, combined from all matching filters as
 * [MQTT-3.3.4-2] to [MQTT-3.3.4-5] require. Immutable; callers must not change the arrays.
 */
final class Route {
  private final String topic;
  private final byte[] utf8;
  private final int qos;
  private final int[] identifiers;
  private final boolean retain;
  private final boolean noLocal;
  private final boolean retainAsPublished;
  private final boolean permitted;

  private Route(
      String topic, byte[] utf8, int qos, int[] identifiers, boolean retain, Options options) {
    this.topic = topic;
    this.utf8 = utf8;
    this.qos = qos;
    this.identifiers = identifiers;
    this.retain = retain;
    this.noLocal = options.noLocal();
    this.retainAsPublished = options.retainAsPublished();
    this.permitted = options.permitted();
  }

  /**
   * The options other than the QoS.
   *
   * @param noLocal whether the client's own messages are skipped
   * @param retainAsPublished whether RETAIN keeps the publisher's value
   * @param permitted whether the client may read the topic
   */
  record Options(boolean noLocal, boolean retainAsPublished, boolean permitted) {
    static final Options NONE = new Options(false, false, true);
  }

  static Route of(String topic, int qos, int[] identifiers, Options options) {
    byte[] utf8 = topic.getBytes(StandardCharsets.UTF_8);
    return new Route(topic, utf8, qos, identifiers, false, options);
  }

  /** Creates a route with a fixed RETAIN flag. */
  static Route of(String topic, int qos, boolean retain, int[] identifiers) {
    byte[] utf8 = topic.getBytes(StandardCharsets.UTF_8);
    return new Route(topic, utf8, qos, identifiers, retain, Options.NONE);
  }

  /** Returns a route with the same options for another topic. */
  Route to(String other, boolean mayRead) {
    return of(other, qos, identifiers, new Options(noLocal, retainAsPublished, mayRead));
  }

  /** Returns whether it equals what {@link #to} would return for a sample. */
  boolean isLike(Route sample, String name, boolean mayRead) {
    return topic.equals(name)
        && permitted == mayRead
        && qos == sample.qos
        && noLocal == sample.noLocal
        && retainAsPublished == sample.retainAsPublished
        && Arrays.equals(identifiers, sample.identifiers);
  }

  /** Returns a copy with RETAIN set. */
  Route retained() {
    return new Route(topic, utf8, qos, identifiers, true, Options.NONE);
  }

  String topic() {
    return topic;
  }

  /** Returns the encoded topic name. */
  byte[] utf8() {
    return utf8;
  }

  /** Returns the maximum QoS. */
  int qos() {
    return qos;
  }

  int[] identifiers() {
    return identifiers;
  }

  /** Returns whether RETAIN is always set. */
  boolean retain() {
    return retain;
  }

  boolean noLocal() {
    return noLocal;
  }

  boolean retainAsPublished() {
    return retainAsPublished;
  }

  /** Returns whether the session's current client may read the topic. */
  boolean permitted() {
    return permitted;
  }
}
