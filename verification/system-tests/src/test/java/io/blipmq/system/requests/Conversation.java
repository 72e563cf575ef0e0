package io.blipmq.system.requests;

import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** One client that sends a {@link Row} to a {@link Fixture}. One thread. */
final class Conversation implements AutoCloseable {
  final Peer peer;

  private final Dialect dialect;
  private final Row row;
  private final List<List<String>> steps;

  private Conversation(Peer peer, Dialect dialect, Row row, List<List<String>> steps) {
    this.peer = peer;
    this.dialect = dialect;
    this.row = row;
    this.steps = steps;
  }

  /** Encodes the steps of a row. */
  static List<List<String>> encode(Dialect dialect, Row row, Fixture fixture, Key key)
      throws IOException {
    List<List<String>> steps = new ArrayList<>();
    for (List<String> step : row.steps()) {
      steps.add(new ArrayList<>());
      for (String request : step) {
        steps.getLast().add(dialect.encode(fixture.words(request), key));
      }
    }
    return steps;
  }

  /** Logs in, and sends all steps but the last. */
  static Conversation begin(SmallBroker broker, Dialect dialect, Row row, Fixture fixture, Key key)
      throws IOException {
    List<List<String>> steps = encode(dialect, row, fixture, key);
    Peer peer = Peer.connect(broker.port(dialect), false);
    dialect.logIn(peer, key, row.text());
    for (List<String> step : steps.subList(0, steps.size() - 1)) {
      dialect.exchange(peer, step);
    }
    return new Conversation(peer, dialect, row, steps);
  }

  /** Sends the last step, and waits for its answer if one is due. */
  Conversation finish() throws IOException {
    if (row.waits()) {
      sendLast();
    } else {
      dialect.exchange(peer, steps.getLast());
    }
    return this;
  }

  void sendLast() throws IOException {
    for (String request : steps.getLast()) {
      peer.send(request);
    }
  }

  /** Returns the effects so far on a fixture that had the given state. */
  Set<Effect> effects(State before, State now) throws IOException {
    Set<Effect> effects = EnumSet.noneOf(Effect.class);
    effects.addAll(before.effectsUntil(now));
    String answers = peer.received();
    if (answers.contains(Fixture.CONTENT)) {
      effects.add(Effect.SHOWS);
    }
    if (answers.contains(Fixture.TOPIC_PREFIX)
        && !steps.toString().contains(Fixture.TOPIC_PREFIX)) {
      effects.add(Effect.NAMES);
    }
    if (answers.contains(Fixture.DELAYED_KEY)) {
      effects.add(Effect.IDENTIFIES);
    }
    if (answers.contains(Key.SECRET_PREFIX)) {
      effects.add(Effect.LEAKS);
    }
    return effects;
  }

  @Override
  public void close() throws IOException {
    peer.close();
  }
}
