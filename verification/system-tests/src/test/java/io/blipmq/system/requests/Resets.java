package io.blipmq.system.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import org.awaitility.core.ConditionFactory;

/**
 * Checks that a row's last step takes effect entirely or not at all if the client resets its socket
 * right after sending it. The references are one fixture that did not get the step, and one whose
 * client waited for the answer. One thread.
 */
final class Resets implements AutoCloseable {
  /** How often a reset follows requests that are sent together, where it has to win a race. */
  private static final int ATTEMPTS = 30;

  private final SmallBroker broker;
  private final Dialect dialect;

  /** Fixtures that are as they were created. Rows share them, because creating one is slow. */
  private final Map<Target, Fixture> unchanged = new EnumMap<>(Target.class);

  Resets(SmallBroker broker, Dialect dialect) {
    this.broker = broker;
    this.dialect = dialect;
  }

  void check(Row row) throws IOException {
    if (row.onlyReads()) {
      checkReading(row);
    } else if (row.steps().size() == 1 && !row.waits()) {
      checkChanging(row, unchanged(row));
    } else {
      try (Fixture notSent = create(row)) {
        end(begin(row, notSent), row, notSent);
        checkChanging(row, notSent);
      }
    }
  }

  private void checkReading(Row row) throws IOException {
    Fixture fixture = unchanged(row);
    State before = fixture.initialState();
    State after = answer(row, fixture, before);
    reset(row, fixture);
    eventually(row).untilAsserted(() -> assertThat(fixture.state()).isIn(before, after));
    if (!after.equals(before)) {
      unchanged.remove(row.targets().getFirst());
      fixture.close();
    }
  }

  private void checkChanging(Row row, Fixture notSent) throws IOException {
    try (Fixture answered = create(row)) {
      answer(row, answered, answered.initialState());
      for (int left = row.steps().getLast().size() > 1 ? ATTEMPTS : 1; left > 0; left--) {
        try (Fixture fixture = create(row)) {
          reset(row, fixture);
          eventually(row)
              .untilAsserted(() -> {
                State before = notSent.state();
                State after = row.waits() ? before : answered.state();
                assertThat(fixture.state())
                    .isIn(before, after, after.withoutDeliveriesSince(before));
              });
        }
      }
    }
  }

  /** Sends a row with full access, checks the effects that it names, and returns the state. */
  private State answer(Row row, Fixture fixture, State before) throws IOException {
    Conversation client = begin(row, fixture).finish();
    State[] after = {before};
    eventually(row)
        .untilAsserted(() -> {
          after[0] = fixture.state();
          Set<Effect> effects = client.effects(before, after[0]);
          assertThat(effects).as("%.500s", client.peer.received()).containsAll(row.effects());
          assertThat(effects).doesNotContain(Effect.LEAKS);
        });
    end(client, row, fixture);
    return after[0];
  }

  private void reset(Row row, Fixture fixture) throws IOException {
    Conversation client = begin(row, fixture);
    client.sendLast();
    if (row.waits()) {
      var _ = fixture.state(); // gives the broker time to begin waiting
    }
    client.peer.reset();
    end(client, row, fixture);
  }

  private Conversation begin(Row row, Fixture fixture) throws IOException {
    return Conversation.begin(broker, dialect, row, fixture, Key.ADMIN);
  }

  /** Waits until the broker has let the client go. A client that waited must then get nothing. */
  private void end(Conversation client, Row row, Fixture fixture) throws IOException {
    String address = '"' + client.peer.address() + '"';
    client.close();
    eventually("the end of the connection after " + row)
        .until(() -> !broker.send("GET", "/connections?limit=1000").contains(address));
    fixture.endBackup();
    if (row.waits()) {
      fixture.publish("late");
    }
  }

  private Fixture unchanged(Row row) throws IOException {
    Fixture fixture = unchanged.get(row.targets().getFirst());
    if (fixture == null) {
      fixture = create(row);
      unchanged.put(row.targets().getFirst(), fixture);
    }
    return fixture;
  }

  private Fixture create(Row row) throws IOException {
    return Fixture.create(broker, row.targets().getFirst(), Key.ADMIN);
  }

  private static ConditionFactory eventually(Object what) {
    return await(what.toString())
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(5))
        .atMost(Duration.ofSeconds(20));
  }

  @Override
  public void close() throws IOException {
    for (Fixture fixture : unchanged.values()) {
      fixture.close();
    }
  }
}
