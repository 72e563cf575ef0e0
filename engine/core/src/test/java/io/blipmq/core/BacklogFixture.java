package io.blipmq.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/** A small broker, a log in memory, and readers that go through a backlog. */
public abstract class BacklogFixture {
  public static final SubscribeOptions GROUP = SubscribeOptions.group("g").withPrefetch(50);
  public static final int BYTES = 1_000;
  public static final String PADDING = "x".repeat(BYTES);

  protected Engine engine = Engine.on(small(), new MemoryLog());

  public static BrokerConfig small() {
    return BrokerConfig.defaults(2 << 20);
  }

  protected MemoryLog log() {
    return Objects.requireNonNull(engine.log);
  }

  public static String text(int i) {
    return i + " " + PADDING;
  }

  public static int number(Got got) {
    return Integer.parseInt(got.text().substring(0, got.text().indexOf(' ')));
  }

  protected void publish(String topic, int from, int to) {
    for (int i = from; i < to; i++) {
      assertThat(engine.publish(topic, text(i)).refusal).isNull();
    }
  }

  protected List<Integer> drain(Reader reader) {
    List<Integer> numbers = new ArrayList<>();
    while (true) {
      int signals = reader.signals;
      List<Got> got = reader.poll(50);
      if (got.isEmpty() && reader.signals == signals) {
        return numbers;
      }
      for (Got one : got) {
        numbers.add(number(one));
        reader.ack(one);
      }
      reader.consumer.addCredit(got.size(), 0);
    }
  }

  public static void same(List<Integer> got, List<Integer> expected) {
    for (int i = 0; i < Math.max(got.size(), expected.size()); i++) {
      int a = i < got.size() ? got.get(i) : -1;
      int b = i < expected.size() ? expected.get(i) : -1;
      assertThat(a).as("at %d of %d", i, got.size()).isEqualTo(b);
    }
  }

  public static List<Integer> range(int from, int to) {
    return IntStream.range(from, to).boxed().toList();
  }

  protected SubscriptionStats stats(String topic) {
    return engine.broker.admin().describe(topic).subscriptions().getFirst();
  }
}
