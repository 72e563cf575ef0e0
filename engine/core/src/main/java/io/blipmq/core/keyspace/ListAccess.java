package io.blipmq.core.keyspace;

import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.port.RecordedListener;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A key as a list or a view, for a caller that may read it. Removing values also takes the
 * permission to use the list's group. Operations throw {@link WrongType} if the key is a stream.
 * Any thread.
 */
public final class ListAccess {
  /**
   * A removal that has not run yet.
   *
   * @param isQuick whether an event loop may run it
   * @param work removes the values, and returns how many
   */
  public record Removal(boolean isQuick, LongSupplier work) {}

  final Lists lists;
  final String key;
  private final Caller caller;

  ListAccess(Lists lists, Caller caller, String key) {
    this.lists = lists;
    this.caller = caller;
    this.key = key;
  }

  void checkRemove() {
    caller.checkGroup(ListQueues.GROUP);
  }

  public boolean isStream() {
    return lists.isStream(key);
  }

  public boolean isEmpty() {
    return lists.length(key) == 0;
  }

  /** Returns the values as they are now, for reading. */
  public Values values() {
    return lists.values(key, false);
  }

  /**
   * Returns whether removing all values may stand for deleting the key. A topic of another protocol
   * has to be deleted the usual way.
   */
  public boolean mayDeleteByEmptying() {
    Keyspace keys = lists.keys;
    return (lists.isList(key) || lists.views.has(key) || !keys.broker.hasTopic(key))
        && keys.broker.access(caller).mayDestroy(key, keys.ownGroups(key));
  }

  /**
   * Runs work that reads values and then removes them, so that no other such work comes in between.
   * For threads that may wait.
   */
  public <T> T exclusively(Function<Values, T> work) {
    T result = locked(lists.views.draining, queue -> queue.draining, work);
    lists.keys.expirations.clearIfEmpty(key);
    return result;
  }

  /** Runs work under the lock of the key's list, or under another lock if the key has no list. */
  private <T> T locked(Object other, Function<ListQueue, Object> lockOf, Function<Values, T> work) {
    checkRemove();
    while (true) {
      ListQueue queue = lists.views.has(key) ? null : lists.queueToPop(key, false);
      synchronized (queue == null ? other : lockOf.apply(queue)) {
        Values all = lists.values(key, true);
        // A push may have created the list meanwhile, and then this is the wrong lock.
        if (Objects.equals(queue, all instanceof Values.OfList list ? list.queue : null)) {
          return work.apply(all);
        }
      }
    }
  }

  /** Like {@link Values#trim}, for the values as they are now. */
  public void trim(long start, long stop, Supplier<RecordedListener> recorded) {
    // Two clients that each trim one value must remove two.
    var ignored =
        locked(
            lists,
            queue -> queue,
            all -> {
              all.trim(start, stop, recorded);
              return all;
            });
    lists.keys.expirations.clearIfEmpty(key);
    afterEarlierRemovals(recorded);
  }

  /** See {@link EarlierChanges}. */
  public void afterEarlierRemovals(Supplier<RecordedListener> recorded) {
    lists.keys.earlierChanges().ofList(key, recorded);
  }

  /**
   * Prepares to remove up to {@code max} values with this payload, searching from one end.
   *
   * @param recorded supplies a listener for each change that goes to the journal
   */
  public Removal removal(
      ByteBuffer wanted, boolean fromLeft, long max, Supplier<RecordedListener> recorded) {
    checkRemove();
    if (lists.views.has(key)) {
      Predicate<Element> matches = one -> one.message().buffer().equals(wanted);
      return new Removal(
          true, () -> Lists.acknowledge(lists.views.take(key, fromLeft, max, matches), recorded));
    }
    if (!(lists.values(key, true) instanceof Values.OfList all) || all.queue == null) {
      afterEarlierRemovals(recorded);
      return new Removal(true, () -> 0);
    }
    GroupAccess group = all.queue.group;
    return new Removal(
        all.isQuick(),
        () -> {
          long[] removed = {0};
          all.values.scan(
              fromLeft,
              (offset, message) -> {
                if (message.buffer().equals(wanted)) {
                  removed[0] += group.discardWaiting(offset, offset + 1);
                }
                return removed[0] < max;
              });
          lists.keys.expirations.clearIfEmpty(key);
          group.afterRecorded(recorded.get());
          return removed[0];
        });
  }

  /**
   * Prepares to move one value to another key.
   *
   * @throws Postponed while that key is becoming a list
   */
  public ListMove moveTo(Publisher publisher, String target, boolean fromLeft, boolean toLeft) {
    publisher.checkPublish(target);
    lists.prepare(target);
    return new ListMove(this, fromLeft, publisher, target, toLeft);
  }
}
