package io.blipmq.core.delivery;

import io.blipmq.api.JobStatus;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.Message;
import io.blipmq.core.delivery.attempt.AttemptTable;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.delivery.status.MessageStatus;
import io.blipmq.core.topic.Partition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds a group's running and retrying jobs. With a journal, the cost does not depend on the number
 * of retries. Any thread.
 */
public record ActiveJobs(Subscription group) {
  /**
   * A job's position and state.
   *
   * @param message null if only the journal has it
   * @param worker the name that its worker has given; may be empty
   * @param peer the address of its worker; may be empty
   */
  public record Entry(
      Partition partition,
      long offset,
      JobStatus status,
      @Nullable Message message,
      String worker,
      String peer) {}

  /** Returns up to {@code max} jobs of a partition that are in a state, from an offset on. */
  public List<Entry> list(Partition partition, State state, long from, int max) {
    return list(partition, state, from, max, 1);
  }

  private List<Entry> list(Partition partition, State state, long from, int max, long step) {
    return group.lock.call(() -> {
      List<Entry> found = new ArrayList<>();
      Cursor cursor = group.cursor(partition);
      if (cursor == null || cursor.lag() == 0) {
        return found;
      }
      LongUnaryOperator ceiling = candidates(cursor, state);
      long offset = ceiling.applyAsLong(from);
      while (offset >= 0 && found.size() < max) {
        Entry entry = entry(cursor, offset);
        boolean wanted = entry.status().state() == state;
        if (wanted) {
          found.add(entry);
        }
        // An uneven step keeps a sample from following a pattern in the jobs.
        long jump = wanted && step > 1 ? step + found.size() % 3 - 1 : 1;
        offset = ceiling.applyAsLong(offset + jump);
      }
      return found;
    });
  }

  /** Returns up to {@code max} retrying jobs, spread over the offsets that the group has read. */
  public List<Entry> sample(Partition partition, int max) {
    List<Entry> first = list(partition, State.RETRYING, 0, max);
    if (first.size() < max) {
      return first;
    }
    long step =
        Math.max(1, (group.positions().position(partition) - first.getFirst().offset()) / max);
    Map<Long, Entry> sample = new LinkedHashMap<>();
    // If the retries lie close together, the steps find only a few of them.
    Stream.concat(list(partition, State.RETRYING, 0, max, step).stream(), first.stream())
        .forEach(entry -> sample.putIfAbsent(entry.offset(), entry));
    return sample.values().stream().limit(max).toList();
  }

  /** Returns a function that finds the next offset that may be in the state, or -1. */
  private LongUnaryOperator candidates(Cursor cursor, State state) {
    AttemptTable rows = cursor.attempts;
    if (state == State.RETRYING && rows != null) {
      return from -> {
        Attempts row = rows.ceiling(from);
        return row == null ? -1 : row.offset;
      };
    }
    NavigableSet<Long> offsets = new TreeSet<>();
    cursor
        .taken()
        .deliveredInAnyOrder()
        .filter(one -> (one.state == EntryState.IN_FLIGHT) == (state == State.RUNNING))
        .forEach(one -> offsets.add(one.offset));
    if (rows != null) {
      offsets.addAll(rows.holders().keySet());
    }
    return from -> Objects.requireNonNullElse(offsets.ceiling(from), -1L);
  }

  private Entry entry(Cursor cursor, long offset) {
    UnackedMessage unacked = cursor.taken().find(offset);
    Message message = unacked == null ? null : unacked.message;
    MessageStatus located = new MessageLocator(cursor, offset, message).locate();
    if (located instanceof MessageStatus.InFlight held) {
      String worker =
          unacked == null || unacked.consumer == null ? "" : unacked.consumer.workerName();
      return new Entry(
          cursor.partition(),
          offset,
          JobStatus.of(State.RUNNING).withAttempts(held.attempt()),
          message,
          worker,
          held.consumer());
    }
    JobStatus status = JobStatus.of(State.WAITING);
    if (located instanceof MessageStatus.Waiting retry) {
      status =
          JobStatus.of(State.RETRYING)
              .withAttempts(retry.attempts())
              .withDue(Instant.ofEpochMilli(group.services().millis()).plus(retry.left()));
    } else if (located instanceof MessageStatus.Ready ready && ready.failed()) {
      status = JobStatus.of(State.RETRYING).withAttempts(ready.attempts());
    } else if (located instanceof MessageStatus.BehindKey behind && behind.failed()) {
      status = JobStatus.of(State.RETRYING).withAttempts(behind.attempts());
    }
    return new Entry(cursor.partition(), offset, status, message, "", "");
  }

  /** Returns whether a job that was listed without its message turns out to have ended. */
  public boolean hasEnded(Entry entry, Message message) {
    return entry.message() == null
        && new SubscriptionReport(group)
            .status(entry.partition(), entry.offset(), message)
            .filter(MessageStatus.Passed.class::isInstance)
            .isPresent();
  }

  /** Returns whether the group would take a message that arrives in a partition. */
  public boolean wants(Partition partition, Message message) {
    return group.lock.call(() -> {
      Cursor cursor = group.cursor(partition);
      return cursor != null
          && cursor.readsNameOf(partition.visible(), message)
          && group.wants(cursor, message);
    });
  }
}
