package io.blipmq.journal.workload;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.Message;
import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.keyspace.Element;
import io.blipmq.core.keyspace.ListAccess;
import io.blipmq.core.keyspace.ListQueue;
import io.blipmq.core.keyspace.ListTake;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationWorld;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** A list with pushes and pops at both ends, removals and expiry. Its values have statuses. */
public final class ListWorkload extends KeyWorkload {
  private final Map<String, String> ids = new HashMap<>();

  public ListWorkload(SimulationWorld world, Random random) {
    super(world, random, "list");
  }

  @Override
  public void addActions(SimulationActions actions) {
    super.addActions(actions);
    actions.always(5, command(() -> push(false)));
    actions.add(4, command(() -> push(true)));
    actions.add(2, command(() -> pop(true)));
    actions.add(2, command(() -> pop(false)));
    actions.add(1, command(() -> popAtOnce(random.nextBoolean())));
    actions.add(1, command(this::remove));
    actions.add(1, command(this::trim));
  }

  private ListAccess list() {
    return world.keyspace().lists().readable(LocalCaller.BROKER, key());
  }

  @Override
  List<String> read() {
    List<String> found = new ArrayList<>();
    list().values().scan(true, message -> found.add(message.text()));
    return found;
  }

  @Override
  void expire() {
    super.expire();
    if (values.isEmpty()) {
      // An empty list does not exist, so it has no expiry time.
      clear();
    }
  }

  private void push(boolean left) {
    Message value = newValue();
    values.add(left ? 0 : values.size(), value.text());
    ListQueue list = world.keyspace().lists().toPush(this, key(), left);
    long offset =
        world.publish(list.topic(), value, Durability.MEMORY, at -> list.placed(at, 1, left));
    ids.put(value.text(), JobId.of(value, 0, offset).text());
  }

  private void pop(boolean left) {
    List<String> expected =
        values.isEmpty() ? List.of() : List.of(left ? values.removeFirst() : values.removeLast());
    var taker = new Taker();
    var take = new ListTake<>(List.of(list()), left, 1, taker);
    List<Element> taken;
    try {
      while ((taken = take.attempt(true)) == null) {
        boolean woken = world.runUntil(() -> taker.woken);
        if (!woken) {
          boolean hasRoom = world.hasRoom() || world.afterShortage(() -> {});
          world.check(taker.woken || !hasRoom, "a pop from %s is never woken", key());
        }
        if (!taker.woken) {
          throw new BlipException.TimedOut("the pop waits for the disk or for memory");
        }
        taker.woken = false;
      }
    } finally {
      take.end();
    }
    settle(taken, expected);
  }

  /** Runs as many of a pipeline's pops as need not wait. */
  private void popAtOnce(boolean left) {
    int pops = 2 + random.nextInt(3);
    List<Element> taken = ListTake.atOnce(list(), left, pops, new Taker());
    if (taken != null) {
      List<String> expected = new ArrayList<>();
      while (!values.isEmpty() && expected.size() < Math.clamp(taken.size(), 1, pops)) {
        expected.add(left ? values.removeFirst() : values.removeLast());
      }
      settle(taken, expected);
    }
  }

  private void settle(List<Element> taken, List<String> expected) {
    List<String> found = taken.stream().map(one -> one.message().text()).toList();
    world.check(
        found.equals(expected), "a pop from %s returns %s instead of %s", key(), found, expected);
    Element.acknowledge(taken);
    for (GroupAccess group : world.access().groups(key())) {
      world.awaitRecorded(group::afterRecorded);
    }
    found.forEach(value -> checkStatus(value, State.DONE));
  }

  private void remove() {
    if (!values.isEmpty()) {
      String value = values.remove(random.nextInt(values.size()));
      awaitAll(records -> {
        long removed =
            list()
                .removal(Message.of(value).buffer(), random.nextBoolean(), 1, records::get)
                .work()
                .getAsLong();
        world.check(removed == 1, "%s has no value %s to remove", key(), value);
      });
      checkStatus(value, State.DROPPED);
    }
  }

  private void trim() {
    if (values.size() > 2) {
      List<String> ends = List.of(values.removeFirst(), values.removeLast());
      awaitAll(records -> list().trim(1, -2, records::get));
      ends.forEach(value -> checkStatus(value, State.DROPPED));
    }
  }

  private void checkStatus(String value, State expected) {
    String id = ids.remove(value);
    State state = world.broker().admin().jobStatus(key(), id, "").state();
    boolean gone =
        JobId.parse(id).offset() < topicToPublish(key()).partitions().getFirst().firstKept();
    world.check(
        state == expected || (gone && state == State.UNKNOWN),
        "value %s of %s is %s, but reads %s",
        value,
        key(),
        expected,
        state);
  }

  private static final class Taker implements ListTake.Taker<List<Element>> {
    boolean woken;

    @Override
    public List<Element> took(int source, List<Element> elements) {
      return elements;
    }

    @Override
    public List<Element> nothing() {
      return List.of();
    }

    @Override
    public void beforeWaiting() {}

    @Override
    public void wake() {
      woken = true;
    }
  }
}
