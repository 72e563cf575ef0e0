package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.topic.table.Table;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Clients that wait for an answer to each change: of API keys, of topics, and of a queue. They may
 * begin to wait only after the journal has written the change. Every broker must then have it.
 */
public final class ConfirmedChangesWorkload implements SimulationWorkload {
  private static final String QUEUE = "confirmed/queue";
  private static final SubscribeOptions GROUP =
      SubscribeOptions.group("workers").from(new StartPosition.Earliest());

  private final SimulationWorld world;
  private final Random random;
  private final Runnable answered;

  // Whether each thing must exist or must be gone; one with an unanswered change has no entry.
  private final Map<String, Boolean> keys = new TreeMap<>();
  private final Map<String, Boolean> topics = new TreeMap<>();
  private final Map<String, Boolean> jobs = new TreeMap<>();
  private int published;

  private record Job(int cursor, long offset, String text) {}

  /** Creates clients that run {@code answered} after each answer, which may end the broker. */
  public ConfirmedChangesWorkload(SimulationWorld world, Random random, Runnable answered) {
    this.answered = answered;
    this.world = world;
    this.random = random;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(15, this::changeKey);
    actions.always(15, this::changeTopic);
    actions.always(15, this::publish);
    actions.always(15, this::acknowledge);
    actions.always(5, this::acknowledgeAndDelete);
  }

  private Table keyTable() {
    return world.broker().table(BrokerTables.API_KEYS);
  }

  private void changeKey() {
    String name = "key" + random.nextInt(3);
    boolean adds = keyTable().get(name) == null;
    change(
        keys,
        name,
        adds,
        () ->
            world.awaitRecorded(done -> {
              if (adds) {
                keyTable().put(name, message(name), done);
              } else {
                keyTable().remove(name, done);
              }
            }));
  }

  private void changeTopic() {
    String name = "confirmed/" + random.nextInt(3);
    boolean creates = !world.broker().hasTopic(name);
    change(
        topics,
        name,
        creates,
        () -> {
          if (creates) {
            world.broker().admin().create(name, TopicOptions.defaults());
          } else {
            world.deleteTopic(name);
          }
          hesitate();
          world.awaitRecorded(done -> world.broker().afterRecorded(name, done));
        });
  }

  private void publish() {
    String text = "job" + ++published;
    change(
        jobs,
        text,
        true,
        () ->
            world.publish(world.broker().topic(QUEUE), message(text), Durability.MEMORY, _ -> {}));
  }

  private void acknowledge() {
    asWorker(worker -> {
      for (Job job : receive(worker, 1)) {
        change(
            jobs,
            job.text,
            false,
            () -> {
              worker.settle(job.cursor, job.offset, job.offset, Disposition.ACCEPT);
              hesitate();
              world.awaitRecorded(worker::afterRecorded);
            });
      }
    });
  }

  /** Deletes the queue while acknowledgements are unwritten, and waits only for them. */
  private void acknowledgeAndDelete() {
    asWorker(worker -> {
      List<Job> taken = receive(worker, 3);
      jobs.values().removeIf(exists -> exists);
      taken.forEach(job -> worker.settle(job.cursor, job.offset, job.offset, Disposition.ACCEPT));
      world.awaitRecorded(done -> {
        worker.afterRecorded(done);
        hesitate();
        world.deleteTopic(QUEUE);
      });
      taken.forEach(job -> jobs.put(job.text, false));
      answered.run();
    });
  }

  private void change(Map<String, Boolean> model, String name, boolean exists, Runnable request) {
    SimulationTrace.say("%s %s", exists ? "add" : "remove", name);
    model.remove(name);
    request.run();
    model.put(name, exists);
    answered.run();
  }

  private void hesitate() {
    if (random.nextBoolean()) {
      world.stepWriting();
    }
  }

  private Message message(String text) {
    return Message.builder(text).createdMillis(world.time().wallMillis()).build();
  }

  private void asWorker(Consumer<ConsumerState> work) {
    ConsumerState worker = world.broker().subscribe(QUEUE, GROUP, () -> {});
    try {
      world.awaitRecorded(done -> world.broker().afterRecorded(worker, done));
      work.accept(worker);
    } finally {
      world.broker().unsubscribe(worker);
    }
  }

  private List<Job> receive(ConsumerState worker, int max) {
    List<Job> got = new ArrayList<>();
    worker.addCredit(max, 0);
    int before;
    do {
      before = got.size();
      worker.poll(
          (cursor, offset, _, _, message) -> got.add(new Job(cursor.id(), offset, message.text())),
          max);
    } while (world.stepReading() || got.size() > before);
    return got;
  }

  @Override
  public void restarted(boolean lossy) {
    check(keys, name -> keyTable().get(name) != null);
    check(topics, world.broker()::hasTopic);
    asWorker(worker -> {
      List<Job> pending = receive(worker, published + 1);
      check(jobs, pending.stream().map(Job::text).toList()::contains);
      pending
          .reversed()
          .forEach(job ->
              worker.settle(job.cursor, job.offset, job.offset, new Disposition.GiveBack(true)));
    });
  }

  private void check(Map<String, Boolean> model, Predicate<String> exists) {
    model.forEach((name, expected) ->
        world.check(
            exists.test(name) == expected, "%s is %s", name, expected ? "lost" : "back again"));
  }

  @Override
  public void finish() {
    keyTable().entries().keySet().forEach(name -> keyTable().remove(name, Table.NOBODY));
    for (int i = 0; i < 3; i++) {
      world.deleteTopic("confirmed/" + i);
    }
    world.deleteTopic(QUEUE);
  }
}
