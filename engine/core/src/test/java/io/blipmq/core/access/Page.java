package io.blipmq.core.access;

import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.topic.DeliverySource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A subscriber that keeps only its last bookmark, as an EventSource does. It polls only after a
 * signal, so a lost signal shows as a missing event.
 */
final class Page implements SubscriberSink {
  Optional<String> bookmark = Optional.empty();
  Caller caller = LocalCaller.BROKER;
  Subscriber subscriber;

  private final List<String> patterns;
  private final SubscribeOptions options;
  private final List<String> events = new ArrayList<>();
  private Engine engine;
  private boolean signalled;
  private int room;

  Page(SubscribeOptions options, String... patterns) {
    this.options = options.withQos(QoS.AT_MOST_ONCE);
    this.patterns = List.of(patterns);
  }

  Page connect(Engine to) {
    return begin(to, to.broker.access(caller).follow(patterns, options, bookmark, this::signal));
  }

  Page connectLocally(Engine to) {
    return begin(
        to, to.broker.access(caller).followLocally(patterns.getFirst(), options, this::signal));
  }

  private Page begin(Engine to, Subscriber opened) {
    engine = to;
    subscriber = opened;
    subscriber.consumer().addCredit(16, 0);
    signalled = true;
    keepBookmark();
    return this;
  }

  private void signal() {
    signalled = true;
  }

  void cut() {
    engine.broker.unsubscribe(subscriber.consumer());
  }

  Page reconnect() {
    cut();
    return connect(engine);
  }

  void heartbeat() {
    subscriber.advance();
    keepBookmark();
  }

  List<String> read() {
    return read(Integer.MAX_VALUE);
  }

  /** Returns the events up to a number of messages, while the log answers. */
  List<String> read(int messages) {
    room = messages;
    do {
      poll();
      engine.settle();
    } while (signalled && room > 0);
    return take();
  }

  /** Returns the events that need no answer of the log. */
  List<String> readAtOnce() {
    room = Integer.MAX_VALUE;
    poll();
    return take();
  }

  private void poll() {
    while (signalled && room > 0) {
      signalled = false;
      int taken = subscriber.poll(this, 8);
      signalled |= taken == 8 || room == 0;
      if (taken > 0) {
        subscriber.consumer().addCredit(taken, 0);
      }
    }
  }

  private List<String> take() {
    List<String> all = List.copyOf(events);
    events.clear();
    return all;
  }

  private void keepBookmark() {
    bookmark = subscriber.bookmark().or(() -> bookmark);
  }

  private boolean add(String event) {
    keepBookmark();
    return events.add(event);
  }

  @Override
  public boolean accept(DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
    return room > 0 && room-- > 0 && add(message.text().split(" ", -1)[0]);
  }

  @Override
  public boolean retained(String topic, int partition, long offset, Message message) {
    return room > 0 && room-- > 0 && add(topic + "=" + message.text());
  }

  @Override
  public void gap(Gap gap) {
    add(gap.isCertain() ? "GAP" : "GAP?");
  }

  @Override
  public void syncing() {
    add("SYNCING");
  }

  @Override
  public void synced() {
    add("SYNCED");
  }
}
