package io.blipmq.gateway.redis.list;

import io.blipmq.api.Message;
import io.blipmq.core.access.ListSlice;
import io.blipmq.gateway.redis.command.Recording;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Values of a list or a view from left to right, as they were at one moment. */
sealed interface Values {
  long size();

  /** Returns the values from one index (inclusive) to another (exclusive). */
  Values slice(long from, long to);

  /** Returns whether a scan is quick enough for an event loop. */
  boolean isQuick();

  /** Shows the values until the visitor returns false. */
  void scan(boolean fromLeft, Predicate<Message> visitor);

  /** Removes those that are still there. */
  void remove(Recording recording);

  /** Returns the values from one index to another, both inclusive, as LRANGE names them. */
  default Values range(long start, long stop) {
    return slice(first(start), Math.max(first(start), end(stop)));
  }

  /** Removes all values but those of such a range. */
  default void trim(long start, long stop, Recording recording) {
    slice(0, first(start)).remove(recording);
    slice(Math.max(first(start), end(stop)), size()).remove(recording);
  }

  private long first(long start) {
    return Math.clamp(start < 0 ? size() + start : start, 0, size());
  }

  private long end(long stop) {
    return Math.clamp(stop < 0 ? size() + stop : stop, -1, size() - 1) + 1;
  }

  /** The values of a topic; the queue is null if that is no list yet. */
  record OfList(@Nullable ListQueue queue, ListSlice values) implements Values {
    private static final int MAX_QUICK = 2_048;

    @Override
    public long size() {
      return values.size();
    }

    @Override
    public Values slice(long from, long to) {
      return new OfList(queue, values.slice(from, to));
    }

    @Override
    public boolean isQuick() {
      return size() <= MAX_QUICK && values.isInMemory();
    }

    @Override
    public void scan(boolean fromLeft, Predicate<Message> visitor) {
      values.scan(fromLeft, (offset, message) -> visitor.test(message));
    }

    @Override
    public void remove(Recording recording) {
      if (queue != null && values.discard(queue.group) > 0) {
        queue.group.afterRecorded(recording.next());
      }
    }
  }

  /** The values of a view, or none for a key that does not exist. */
  record OfView(Views views, String name, List<Element> elements) implements Values {
    @Override
    public long size() {
      return elements.size();
    }

    @Override
    public Values slice(long from, long to) {
      return new OfView(views, name, elements.subList((int) from, (int) to));
    }

    @Override
    public boolean isQuick() {
      return true;
    }

    @Override
    public void scan(boolean fromLeft, Predicate<Message> visitor) {
      for (Element element : fromLeft ? elements : elements.reversed()) {
        if (!visitor.test(element.message())) {
          return;
        }
      }
    }

    @Override
    public void remove(Recording recording) {
      Lists.acknowledge(views.take(name, true, size(), Set.copyOf(elements)::contains), recording);
    }
  }
}
