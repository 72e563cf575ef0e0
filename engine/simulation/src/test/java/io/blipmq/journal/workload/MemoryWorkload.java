package io.blipmq.journal.workload;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.registry.MemoryStats.Holder;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MemoryEviction.Unread;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationVisitor;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Fills the memory with what can give way: history, the QoS 0 backlog of a stalled viewer, and the
 * messages that a session does not acknowledge. While any of that is left, no prompt subscriber
 * loses a message and no publisher is refused. The session gets all of its messages in the end.
 */
public final class MemoryWorkload implements SimulationWorkload {
  private static final int SENSORS = 10;
  private static final int CAMERAS = 3;
  private static final int MAX_EVENTS = 20;
  private static final String SESSION = "memory-collector";
  private static final String KEPT = "memory/kept";
  private static final int MAX_PAGES = 20;
  private static final Duration LONGEST_PAUSE = Duration.ofMillis(11);

  private final SimulationWorld world;
  private final Random random;

  /** The events that this broker has confirmed and that the session has not acknowledged. */
  private final Set<String> owed = new HashSet<>();

  private @Nullable ConsumerState prompt;
  private @Nullable ConsumerState stalled;
  private @Nullable ConsumerState session;
  private int events;

  public MemoryWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(6, () -> publishBursts("memory/sensor/", SENSORS));
    actions.add(
        4,
        () -> {
          stalled = stalled == null ? subscribe(Optional.empty(), "memory/camera/#") : stalled;
          publishBursts("memory/camera/", 1 + random.nextInt(CAMERAS));
        });
    actions.add(1, this::closeStalled);
    actions.add(3, this::sendEvent);
    actions.add(1, this::closeSession);
    actions.add(1, this::collect);
    actions.add(2, this::squeeze);
  }

  @Override
  public void restarted(boolean lossy) {
    prompt = null;
    stalled = null;
    session = null;
    owed.clear();
  }

  private ConsumerState subscribe(Optional<String> name, String... filters) {
    var consumer = world.broker().subscribeToFilters(name, SubscribeOptions.unnamed(), () -> {});
    try {
      for (String filter : filters) {
        world.broker().addFilter(consumer, filter);
      }
    } catch (BlipException e) {
      world.broker().unsubscribe(consumer);
      throw e;
    }
    consumer.disableDeadline();
    return consumer;
  }

  private long limitBytes() {
    return world.broker().budget().limitBytes();
  }

  private void publishBursts(String prefix, int topics) {
    ConsumerState reader =
        prompt == null ? subscribe(Optional.empty(), "memory/sensor/#", "memory/camera/#") : prompt;
    prompt = reader;
    byte[] payload = new byte[1 + random.nextInt((int) (limitBytes() / 100))];
    for (int burst = random.nextInt(30); burst >= 0; burst--) {
      world.advance(LONGEST_PAUSE);
      poll(reader, false);
      int sent = 1 + random.nextInt(4);
      for (int i = 0; i < sent; i++) {
        publish(prefix + random.nextInt(topics), Message.builder(payload).qos(QoS.AT_MOST_ONCE));
      }
      int got = poll(reader, false).size();
      world.check(
          got == sent || couldGiveWay() <= limitBytes() / 16,
          "a prompt subscriber got %d of %d messages, while %d bytes could give way",
          got,
          sent,
          couldGiveWay());
    }
  }

  private void publish(String topic, Message.Builder message) {
    BrokerTopic to = world.broker().topic(topic);
    long refusals = world.broker().budget().messageRefusals();
    try {
      Message dated = message.createdMillis(world.time().wallMillis()).build();
      world.publish(to, dated, Durability.MEMORY, _ -> {});
    } catch (BlipException.QueueFull e) {
      world.check(
          world.broker().budget().messageRefusals() == refusals
              || couldGiveWay() <= limitBytes() / 16,
          "a publisher was refused, while %d bytes could give way: %s",
          couldGiveWay(),
          world.broker().memoryStats());
      throw e;
    }
  }

  /** Returns the history, and the largest backlog of each of this workload's topics. */
  private long couldGiveWay() {
    long bytes = world.broker().memoryStats().heldBytes(Holder.HISTORY);
    for (int i = 0; i < CAMERAS; i++) {
      if (world.broker().hasTopic("memory/camera/" + i)) {
        Partition camera = world.broker().topic("memory/camera/" + i).partitions().getFirst();
        List<Unread> unread = camera.memoryEviction().usage().unread();
        bytes += unread.stream().mapToLong(Unread::bytes).max().orElse(0);
      }
    }
    return bytes;
  }

  /** Returns the keys of the messages that have arrived; an empty one for a message without. */
  private List<String> poll(ConsumerState consumer, boolean acknowledge) {
    record Got(int cursor, long offset, String key) {}
    List<String> keys = new ArrayList<>();
    for (int empty = 0; empty < 2; ) {
      List<Got> all = new ArrayList<>();
      consumer.addCredit(1_000, 0);
      consumer.poll(
          (cursor, offset, _, _, message) ->
              all.add(new Got(cursor.id(), offset, message.key().orElse(""))),
          1_000);
      for (Got got : all) {
        keys.add(got.key());
        if (acknowledge) {
          consumer.settle(got.cursor(), got.offset(), got.offset(), Disposition.ACCEPT);
        }
      }
      world.finishReads();
      empty = all.isEmpty() ? empty + 1 : 0;
    }
    return keys;
  }

  /**
   * Asks for all memory at once, beside holders that only the last stages reach: a retention, a
   * session with an unread QoS 0 message, and pages with browser tokens.
   */
  private void squeeze() {
    SimulationTrace.say("memory: everything has to give way");
    if (!world.broker().hasTopic(KEPT)) {
      var options = TopicOptions.defaults().withRetention(Retention.ofMessages(2));
      world.broker().admin().create(KEPT, options);
    }
    QoS qos = random.nextBoolean() ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE;
    publish(KEPT, Message.builder("kept").qos(qos));
    sendEvent();
    closeSession();
    publish("memory/event/0", Message.builder("").qos(qos));
    MemoryBudget budget = world.broker().budget();
    List<ConsumerState> pages = new ArrayList<>();
    long shortage = 0;
    try {
      var visitor = world.broker().access(SimulationVisitor.PASSIVE);
      var replay = SubscribeOptions.unnamed().from(StartPosition.earliest());
      for (int i = random.nextInt(MAX_PAGES); i > 0 && !budget.state().isShort(); i--) {
        pages.add(visitor.subscribe("memory/#", replay, () -> {}));
      }
      world.finishReads();
      shortage = budget.ceilingBytes();
      budget.take(shortage);
      // Asking makes the world note the shortage, which excuses the losses of other clients.
      world.hasRoom();
      var reclaimer = world.broker().topic(KEPT).partitions().getFirst().services().reclaimer();
      for (int passes = random.nextInt(4); passes > 0; passes--) {
        reclaimer.relieve();
      }
      reclaimer.makeRoom(1);
    } finally {
      budget.release(shortage);
      pages.forEach(world.broker()::unsubscribe);
    }
    world.advance(LONGEST_PAUSE);
  }

  private void closeStalled() {
    if (stalled != null) {
      world.broker().unsubscribe(stalled);
      stalled = null;
    }
  }

  private ConsumerState openSession() {
    ConsumerState open =
        session == null ? subscribe(Optional.of(SESSION), "memory/event/#") : session;
    session = open;
    return open;
  }

  private void sendEvent() {
    if (owed.size() < MAX_EVENTS) {
      ConsumerState collector = openSession();
      String key = "event " + events++;
      SimulationTrace.say("memory: %s", key);
      publish("memory/event/" + random.nextInt(2), Message.builder(new byte[500]).key(key));
      owed.add(key);
      poll(collector, false);
    }
  }

  private void closeSession() {
    if (session != null) {
      world.broker().unsubscribe(session);
      session = null;
    }
  }

  private void collect() {
    closeSession();
    poll(openSession(), true).forEach(owed::remove);
  }

  @Override
  public void finish() {
    closeStalled();
    if (events > 0 && world.afterShortage(this::collect)) {
      world.check(owed.isEmpty(), "the session never got %s", owed);
    }
    closeSession();
    world.deleteTopic(KEPT);
    world.broker().deleteGroup("", SESSION);
  }
}
