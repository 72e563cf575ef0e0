package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.keyspace.Element;
import io.blipmq.core.keyspace.Keyspace;
import io.blipmq.core.keyspace.ListMove;
import io.blipmq.core.keyspace.ListTake;
import io.blipmq.core.keyspace.Publisher;
import io.blipmq.core.topic.BrokerTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Workers that move each job to a second list must be able to empty a full journal. */
final class ListMoveSpaceTest {
  private static final int LIMIT = 262_144;
  private static final String TEXT = "x".repeat(500);

  private final BrokerOnDisk at =
      new BrokerOnDisk(
          LogOnDisk.config("none").withMaxBytes(LIMIT), BrokerConfig.defaults(2 << 20));
  private final Client client = new Client();
  private Keyspace keys = openKeys();

  private final class Client implements Publisher, ListTake.Taker<List<Element>> {
    @Override
    public void checkPublish(String topic) {}

    @Override
    public BrokerTopic topicToPublish(String topic) {
      return at.broker().topic(topic);
    }

    @Override
    public List<Element> took(int source, List<Element> elements) {
      return List.copyOf(elements);
    }

    @Override
    public List<Element> nothing() {
      return List.of();
    }

    @Override
    public void beforeWaiting() {}

    @Override
    public void wake() {}
  }

  private Keyspace openKeys() {
    return Keyspace.open(at.broker(), Duration.ofHours(1), true);
  }

  /** Pushes to the list {@code jobs} until the journal is full, and returns its values. */
  private List<String> fill() {
    keys.lists().toPush(client, "jobs", false);
    List<String> pushed = new ArrayList<>();
    while (at.publish("jobs", pushed.size() + TEXT) == null) {
      pushed.add(pushed.size() + TEXT);
      at.advance(Duration.ofMillis(10));
    }
    return pushed;
  }

  private Element take(ListTake<List<Element>> take) {
    List<Element> taken = take.attempt(true);
    while (taken == null) {
      at.advance(Duration.ofMillis(10));
      taken = take.attempt(true);
    }
    take.end();
    return taken.getFirst();
  }

  private Optional<BlipException> moveToWork() {
    ListMove move =
        keys.lists().readable(LocalCaller.BROKER, "jobs").moveTo(client, "work", true, false);
    var placed = move.place(take(new ListTake<>(move, client)));
    while (!placed.isDone()) {
      at.advance(Duration.ofMillis(10));
    }
    return placed.join();
  }

  private String finishWork() {
    var work = keys.lists().readable(LocalCaller.BROKER, "work");
    Element job = take(new ListTake<>(List.of(work), true, 1, client));
    Element.acknowledge(List.of(job));
    at.advance(Duration.ofMillis(100));
    return job.message().text();
  }

  @Test
  void workersEmptyTheListThatHasFilledTheJournal() {
    List<String> pushed = fill();
    for (String job : pushed) {
      assertThat(moveToWork()).isEmpty();
      assertThat(finishWork()).isEqualTo(job);
    }
    assertThat(at.publish("jobs", TEXT)).isNull();
  }

  @Test
  void aMoveInAFullJournalSurvivesACrash() {
    List<String> pushed = fill();
    assertThat(moveToWork()).isEmpty();
    at.restart();
    keys = openKeys();
    assertThat(keys.lists().length(LocalCaller.BROKER, "jobs")).isEqualTo(pushed.size() - 1);
    assertThat(finishWork()).isEqualTo(pushed.getFirst());
  }

  @Test
  void movesThatFreeNothingAreRefusedBeforeResultsAre() {
    at.subscribe("jobs", SubscribeOptions.group("audit")).close();
    fill();
    int moved = 0;
    while (moveToWork().isEmpty()) {
      moved++;
    }
    assertThat(moved).isBetween(1, LIMIT / 16 / TEXT.length());
    Message.Builder result = Message.builder(TEXT).header(Requester.CORRELATION_DATA, "job");
    assertThat(at.publish("results/jobs", result)).isNull();
  }
}
