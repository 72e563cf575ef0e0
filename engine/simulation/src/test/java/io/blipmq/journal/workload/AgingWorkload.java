package io.blipmq.journal.workload;

import io.blipmq.api.BlipException;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Feeds a topic in bursts, between which it is quiet, while its readers are mostly away or stalled.
 * What its retention, the history's age or a TTL excludes must leave, and nothing else may.
 */
public final class AgingWorkload implements SimulationWorkload {
  /** Bounds the cost of a long history. */
  private static final int MAX_MESSAGES = 500;

  private static final int MAX_PAYLOAD_BYTES = 40;
  private static final int MEAN_MESSAGE_BYTES = 116;
  private static final int MEAN_PAUSE_MILLIS = 100;

  private final SimulationWorld world;
  private final Random random;
  private final String prefix;

  /** About how many messages the topic's limit and the TTLs span. */
  private final int span;

  private final List<ModelReader> readers = new ArrayList<>();
  private @Nullable ModelTopic topic;
  private boolean read = true;
  private int topics;
  private int published;

  /** How often the messages leave memory, in messages; 0 if only the broker decides that. */
  private int chunkMessages;

  /** The longest TTL of a message; 0 if the messages have none of their own. */
  private int maxTtlMillis;

  /** Whether some messages are old when they arrive. */
  private boolean backdates;

  /** Whether an interrupted action has left the model in doubt, so that it needs a new topic. */
  private boolean doubtful;

  /** Creates a workload whose topics have a prefix, and limits of about a number of messages. */
  public AgingWorkload(SimulationWorld world, Random random, String prefix, int span) {
    this.world = world;
    this.random = random;
    this.prefix = prefix;
    this.span = span;
  }

  /** Leaves the topics unread, so that only their own limits remove messages. */
  public AgingWorkload withoutReaders() {
    read = false;
    return this;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(2, this::burst);
    actions.add(1, () -> with(ModelTopic::leaveMemory));
    actions.always(1, () -> with(this::check));
    actions.add(1, () -> with(this::checkAfterQuiet));
    actions.add(1, () -> withReader(ModelReader::stall));
    actions.add(1, () -> withReader(ModelReader::hold));
    actions.add(1, () -> withReader(ModelReader::leave));
    actions.add(1, () -> withReader(this::visit));
  }

  @Override
  public void restarted(boolean lossy) {
    readers.forEach(ModelReader::restarted);
  }

  private void with(Consumer<ModelTopic> action) {
    ModelTopic current = topic;
    action.accept(current == null || doubtful || !current.resume() ? begin() : current);
  }

  private void withReader(Consumer<ModelReader> action) {
    with(_ -> {
      if (!readers.isEmpty()) {
        action.accept(readers.get(random.nextInt(readers.size())));
      }
    });
  }

  private ModelTopic begin() {
    doubtful = true;
    deleteAll();
    chunkMessages = random.nextInt(4) == 0 ? 0 : random.nextInt(4) == 0 ? 7 : 1;
    maxTtlMillis = random.nextInt(3) == 0 ? anyMillis() : 0;
    String name = prefix + topics++;
    var created = new ModelTopic(world, name, anyOptions());
    topic = created;
    backdates = random.nextInt(3) == 0;
    for (String pattern : List.of(name, name + "/#", "")) {
      if ((read && random.nextBoolean()) || (isBounded(created) && readers.isEmpty())) {
        readers.add(new ModelReader(world, created, name + "-" + readers.size(), pattern));
      }
    }
    world.sync();
    doubtful = false;
    return created;
  }

  private TopicOptions anyOptions() {
    Duration ttl = Duration.ofMillis(random.nextInt(4) == 0 ? anyMillis() : 0);
    TopicOptions options = TopicOptions.defaults().withDefaultTtl(ttl);
    long bytes = (long) span * MEAN_MESSAGE_BYTES;
    Duration age = Duration.ofMillis((long) span * MEAN_PAUSE_MILLIS);
    return switch (random.nextInt(9)) {
      case 0 -> options.withRetention(Retention.ofMessages(span));
      case 1 -> options.withRetention(Retention.ofMessages(span), WhenFull.FAIL);
      case 2, 3 -> options.withRetention(new Retention(0, bytes, Duration.ZERO));
      case 4, 5 -> options.withRetention(new Retention(0, 0, age));
      case 6 -> options.withRetention(new Retention(span, bytes, age));
      default -> options;
    };
  }

  private int anyMillis() {
    return 1 + random.nextInt(2 * span * MEAN_PAUSE_MILLIS);
  }

  private static boolean isBounded(ModelTopic topic) {
    return topic.options.whenFull() == WhenFull.FAIL;
  }

  private void burst() {
    if (published < MAX_MESSAGES) {
      with(one -> feed(one, 1 + random.nextInt(span / 2)));
    }
  }

  private void feed(ModelTopic to, int messages) {
    for (int i = 0; i < messages && !isFull(to); i++) {
      publish(to);
      published++;
      if (chunkMessages > 0 && random.nextInt(chunkMessages) == 0) {
        to.leaveMemory();
      }
      world.advance(Duration.ofMillis(random.nextInt(2 * MEAN_PAUSE_MILLIS)));
    }
  }

  private boolean isFull(ModelTopic topic) {
    return isBounded(topic)
        && readers.stream().anyMatch(reader -> topic.end() - reader.committed() >= span);
  }

  private void publish(ModelTopic to) {
    boolean expires = maxTtlMillis > 0 && random.nextInt(2 * span) > 0;
    int ttlMillis = expires ? 1 + random.nextInt(maxTtlMillis) : 0;
    int agoMillis = backdates && random.nextInt(8) == 0 ? anyMillis() : 0;
    long refusals = world.broker().budget().messageRefusals();
    try {
      to.publish(random.nextInt(MAX_PAYLOAD_BYTES), ttlMillis, agoMillis);
    } catch (BlipException.QueueFull e) {
      world.check(
          !world.hasRoom() || world.broker().budget().messageRefusals() > refusals,
          "%s has room, but refuses: %s",
          to.name,
          e.getMessage());
      throw e;
    }
  }

  private void visit(ModelReader reader) {
    doubtful = true;
    reader.visit(1 + random.nextInt(span / 4));
    doubtful = false;
  }

  private void checkAfterQuiet(ModelTopic quiet) {
    world.advance(Duration.ofMillis(anyMillis()));
    check(quiet);
  }

  private void check(ModelTopic checked) {
    var retention = new RetentionCheck(world, checked);
    long dueMillis = world.time().millis();
    Overdue.check(
        world,
        () -> {
          retention.checkKeepsEnough();
          readers.forEach(ModelReader::checkKeepsEnough);
          return Stream.concat(
                  Stream.of(retention.excess(dueMillis)),
                  readers.stream().map(reader -> reader.discrepancy(dueMillis)))
              .flatMap(Optional::stream)
              .toList();
        });
  }

  /** Lets what the last broker has left grow old, and then outgrows the limit once more. */
  @Override
  public void finish() {
    if (topic != null) {
      world.call(() -> with(this::checkAfterQuiet));
      for (int i = 0; i < 4; i++) {
        world.call(() -> with(one -> feed(one, span / 2)));
        world.call(() -> with(this::check));
      }
    }
    deleteAll();
  }

  /** A crash may have undone earlier deletions. */
  private void deleteAll() {
    readers.clear();
    for (int i = 0; i < topics; i++) {
      String name = prefix + i;
      for (int reader = 0; reader < 3; reader++) {
        world.broker().deleteGroup("", name + "-" + reader);
        world.broker().deleteGroup(name + "/#", name + "-" + reader);
      }
      world.deleteTopic(name);
    }
  }
}
