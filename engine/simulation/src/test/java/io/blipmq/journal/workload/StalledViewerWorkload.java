package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.SubscriberState;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.topic.memory.StateBudget;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Asks for a new topic while the memory for state is full, and a stalled viewer keeps idle topics.
 * The viewer may lose QoS 0 messages for it, but it is told of the gap. It gets the others once and
 * in order, and loses no QoS 1 message.
 */
public final class StalledViewerWorkload implements SimulationWorkload {
  private static final int TOPICS = 7;
  private static final int MESSAGES = 50;
  private static final String CONFIRMED = "confirmed";

  /** The event that the standard seeds must reach. */
  public enum Path {
    STALLED_VIEWER_GAVE_WAY
  }

  private final SimulationWorld world;
  private final Random random;

  public StalledViewerWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.add(1, this::stall);
  }

  @Override
  public void restarted(boolean lossy) {}

  private void stall() {
    SimulationTrace.say("a viewer stalls, and a new topic finds no room");
    finish();
    var options = SubscribeOptions.unnamed();
    ConsumerState viewer = world.broker().subscribe("stalled/#", options, () -> {});
    try {
      viewer.disableDeadline();
      viewer.expectReports();
      SubscriberState state = SubscriberState.of(viewer, options, true);
      state.begin(StartPosition.latest(), viewer.subscription().services().arrivals().next());
      List<String> sent = fill();
      long lag = viewer.subscription().lag();
      addTopicWithoutRoom();
      if (viewer.subscription().lag() < lag) {
        Blocking.reached(Path.STALLED_VIEWER_GAVE_WAY);
      }
      check(viewer, state, sent);
    } finally {
      world.broker().unsubscribe(viewer);
    }
  }

  /** Returns the keys of the messages. One topic ends with a QoS 1 message. */
  private List<String> fill() {
    List<String> sent = new ArrayList<>();
    int mixed = random.nextInt(TOPICS);
    for (int topic = 0; topic < TOPICS; topic++) {
      for (int i = 0; i < MESSAGES; i++) {
        boolean confirmed = topic == mixed && i == MESSAGES - 1;
        String key = confirmed ? CONFIRMED : topic + "/" + i;
        Message message =
            Message.builder("")
                .key(key)
                .qos(confirmed ? QoS.AT_LEAST_ONCE : QoS.AT_MOST_ONCE)
                .createdMillis(world.time().wallMillis())
                .build();
        world.publish(
            world.broker().topic("stalled/" + topic), message, Durability.MEMORY, _ -> {});
        sent.add(key);
      }
    }
    world.advance(Duration.ofSeconds(random.nextInt(3)));
    return sent;
  }

  private void addTopicWithoutRoom() {
    StateBudget state = world.broker().budget().state();
    long shortage = Math.max(0, state.limitBytes() - state.fixedBytes());
    state.take(shortage);
    try {
      // Asking makes the world note the shortage, which excuses the losses of other clients.
      world.hasRoom();
      world.call(() -> world.broker().topic("stalled/" + TOPICS));
    } finally {
      state.take(-shortage);
    }
  }

  private void check(ConsumerState viewer, SubscriberState state, List<String> sent) {
    record Got(int cursor, long offset, String key) {}
    List<String> keys = new ArrayList<>();
    Set<Object> gaps = new HashSet<>();
    for (int empty = 0; empty < 3; ) {
      List<Got> all = new ArrayList<>();
      viewer.addCredit(1_000, 0);
      state.poll(
          (cursor, offset, _, _, message) ->
              all.add(new Got(cursor.id(), offset, message.key().orElseThrow())),
          gaps::add,
          1_000,
          false);
      for (Got got : all) {
        keys.add(got.key());
        viewer.settle(got.cursor(), got.offset(), got.offset(), Disposition.ACCEPT);
      }
      world.finishReads();
      empty = all.isEmpty() ? empty + 1 : 0;
    }
    world.check(
        keys.size() == sent.size() || !gaps.isEmpty(),
        "a stalled viewer got %d of %d messages without a gap",
        keys.size(),
        sent.size());
    world.check(keys.contains(CONFIRMED), "a stalled viewer lost a QoS 1 message: %s", gaps);
    for (int topic = 0; topic < TOPICS; topic++) {
      String prefix = topic + "/";
      List<String> got = keys.stream().filter(key -> key.startsWith(prefix)).toList();
      world.check(
          got.equals(sent.stream().filter(got::contains).toList()),
          "a stalled viewer got repeats, or another order: %s",
          got);
    }
  }

  @Override
  public void finish() {
    for (int topic = 0; topic <= TOPICS; topic++) {
      world.deleteTopic("stalled/" + topic);
    }
  }
}
