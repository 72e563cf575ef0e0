package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class OrderByNameTest {
  private static final String ALL = "stations/#";

  private Engine engine = Engine.journaled();

  private Reader worker() {
    return engine.reader(ALL, SubscribeOptions.group("g"));
  }

  private void orderByName(boolean ordered) {
    engine.broker.admin().alterGroup(ALL, "g", GroupSettings.unchanged().withOrderByName(ordered));
    engine.settle();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailureHoldsBackOnlyItsOwnName(boolean declared) {
    if (declared) {
      engine.broker.admin().create(ALL, TopicOptions.defaults());
    }
    worker().close();
    orderByName(true);
    engine = engine.restart();
    Reader worker = worker();
    List.of("start", "meter", "stop").forEach(text -> engine.publish("stations/1", text));

    List<Got> first = worker.poll();
    assertThat(first).extracting(Got::text).containsExactly("start");
    worker.nack(first.getFirst(), 60_000);
    engine.publish("stations/2", "other");
    List<String> handled = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      for (Got got : worker.poll()) {
        handled.add(got.text());
        worker.ack(got);
      }
      engine.advance(Duration.ofSeconds(20));
    }

    assertThat(handled).containsExactly("other", "start", "meter", "stop");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void aChangeOfTheSettingLosesNoMessageThatIsUnderWay(int seed) {
    var random = new Random(seed);
    engine.broker.admin().create(ALL, TopicOptions.defaults());
    Reader worker = worker();
    List<Got> held = new ArrayList<>();
    List<Long> done = new ArrayList<>();
    int published = 0;
    for (int step = 0; step < 2_000; step++) {
      boolean ending = step >= 600;
      switch (random.nextInt(ending ? 2 : 0, 5)) {
        case 0 -> {
          String key = random.nextBoolean() ? null : "k" + random.nextInt(2);
          engine.publish("stations/" + random.nextInt(3), Message.builder("x").key(key).build());
          published++;
        }
        case 1 -> orderByName(random.nextBoolean());
        case 2 -> engine.advance(Duration.ofMillis(300));
        default -> {
          held.addAll(worker.poll(2));
          Got got = held.isEmpty() ? null : held.remove(random.nextInt(held.size()));
          if (got != null && !ending && random.nextInt(4) == 0) {
            worker.nack(got, random.nextBoolean() ? 100 : 20_000);
          } else if (got != null && worker.ack(got) == 0) {
            done.add(got.offset());
          }
        }
      }
      engine.broker.checkInvariants();
    }

    assertThat(done).hasSize(published).doesNotHaveDuplicates();
    assertThat(worker.consumer.subscription().lag()).isZero();
  }
}
