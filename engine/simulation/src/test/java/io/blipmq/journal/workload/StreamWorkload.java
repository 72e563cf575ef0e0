package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.access.Completion;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.keyspace.Entry;
import io.blipmq.core.keyspace.Group;
import io.blipmq.core.keyspace.ReplyBudget;
import io.blipmq.core.keyspace.Stream;
import io.blipmq.core.keyspace.StreamId;
import io.blipmq.core.keyspace.Streams;
import io.blipmq.core.keyspace.TrimRule;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationWorld;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/** A stream with a consumer group, deletions, trimming and expiry. */
public final class StreamWorkload extends KeyWorkload {
  private static final String GROUP = "readers";

  private final Map<String, StreamId> ids = new HashMap<>();
  private final Set<String> acknowledged = new HashSet<>();
  private final List<String> pending = new ArrayList<>();
  private StreamId last = StreamId.MIN;
  private boolean exists;

  public StreamWorkload(SimulationWorld world, Random random) {
    super(world, random, "stream");
  }

  @Override
  public void addActions(SimulationActions actions) {
    super.addActions(actions);
    actions.always(6, command(this::append));
    actions.add(4, onEntries(this::readGroup));
    actions.add(4, onEntries(this::acknowledge));
    actions.add(1, onEntries(this::delete));
    actions.add(1, onEntries(this::trim));
  }

  private Runnable onEntries(Runnable body) {
    return command(() -> {
      if (!values.isEmpty()) {
        body.run();
      }
    });
  }

  private Streams streams() {
    return world.keyspace().streams();
  }

  private Group group() {
    return streams().findGroup(LocalCaller.BROKER, key(), GROUP);
  }

  private static ReplyBudget unlimited() {
    return new ReplyBudget(Long.MAX_VALUE);
  }

  @Override
  void clear() {
    super.clear();
    pending.clear();
    last = StreamId.MIN;
    exists = false;
  }

  /** The group does not keep its leases, so it must deliver the pending entries again. */
  @Override
  public void restarted(boolean lossy) {
    pending.clear();
    super.restarted(lossy);
  }

  private List<Entry> entriesFrom(long offset) {
    Stream stream = streams().find(LocalCaller.BROKER, key());
    return stream == null
        ? List.of()
        : stream
            .reader()
            .forwards(
                Math.max(offset, stream.reader().first()),
                stream.reader().end(),
                Long.MAX_VALUE,
                unlimited(),
                false);
  }

  @Override
  List<String> read() {
    return entriesFrom(0).stream().map(this::value).toList();
  }

  private String value(Entry entry) {
    String value = entry.message().text();
    world.check(
        entry.id().equals(ids.getOrDefault(value, entry.id())),
        "entry %s has changed its ID",
        value);
    return value;
  }

  private void append() {
    if (!exists) {
      streams().toAppend(this, key(), true);
      if (random.nextBoolean()) {
        var limited = TopicOptions.defaults().withRetention(Retention.ofMessages(10_000));
        world.broker().admin().alter(key(), limited);
      }
      world.awaitRecorded(done ->
          streams()
              .openForGroup(LocalCaller.BROKER, key(), GROUP)
              .createGroup(GROUP, StreamId.MIN, done));
      exists = true;
    }
    Message value = newValue();
    values.add(value.text());
    long offset =
        world.publish(streams().toAppend(this, key(), true), value, Durability.MEMORY, _ -> {});
    StreamId id = entriesFrom(offset).getFirst().id();
    world.check(id.isAfter(last), "the ID %s follows %s", id, last);
    ids.put(value.text(), id);
    last = id;
  }

  private void readGroup() {
    String consumer = "consumer" + random.nextInt(2);
    List<Entry> entries = new ArrayList<>();
    Runnable read =
        () ->
            world.runUntil(
                () -> entries.addAll(group().read(consumer, null, 3, false, unlimited())));
    read.run();
    boolean owed =
        values.stream().anyMatch(one -> !acknowledged.contains(one) && !pending.contains(one));
    if (entries.isEmpty() && owed && (world.hasRoom() || world.afterShortage(read))) {
      world.check(!entries.isEmpty(), "of %s, only %s are delivered", values, pending);
    }
    for (Entry entry : entries) {
      String value = value(entry);
      world.check(
          values.contains(value) && !acknowledged.contains(value),
          "entry %s was removed or acknowledged, but is delivered",
          value);
      pending.remove(value);
      pending.add(value);
    }
  }

  private void acknowledge() {
    if (!pending.isEmpty()) {
      String value = pending.remove(random.nextInt(pending.size()));
      long count = group().acknowledge(List.of(ids.get(value)));
      world.check(
          count == 1 || !values.contains(value), "pending entry %s cannot be acknowledged", value);
      world.awaitRecorded(group()::afterRecorded);
      acknowledged.add(value);
    }
  }

  private void delete() {
    StreamId id = ids.get(values.remove(random.nextInt(values.size())));
    world.awaitRecorded(done -> {
      Completion completion =
          failure -> {
            var _ = failure == null ? done.complete(null) : done.completeExceptionally(failure);
          };
      int count = streams().eraser(LocalCaller.BROKER, key()).delete(List.of(id), () -> completion);
      world.check(count == 1, "entry %s cannot be deleted", id);
    });
  }

  private void trim() {
    values.subList(0, random.nextInt(Math.min(4, values.size() + 1))).clear();
    var rule = new TrimRule(values.size(), null, false, -1);
    awaitAll(records -> streams().eraser(LocalCaller.BROKER, key()).trim(rule, records::get));
  }
}
