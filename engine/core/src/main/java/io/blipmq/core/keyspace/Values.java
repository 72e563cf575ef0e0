package io.blipmq.core.keyspace;

import io.blipmq.api.Message;
import io.blipmq.core.access.ListSlice;
import io.blipmq.core.port.RecordedListener;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Values of a list or a view from left to right, as they were at one moment. */
public abstract sealed class Values {
  private Values() {}

  public abstract long size();

  /** Returns the values from one index (inclusive) to another (exclusive). */
  abstract Values slice(long from, long to);

  /** Returns whether a scan is quick enough for an event loop. */
  public abstract boolean isQuick();

  /** Shows the values until the visitor returns false. */
  public abstract void scan(boolean fromLeft, Predicate<Message> visitor);

  /** Removes those that are still there. */
  abstract void remove(Supplier<RecordedListener> recorded);

  /** Returns the values from one index to another, both inclusive, as LRANGE names them. */
  public final Values range(long start, long stop) {
    return slice(first(start), Math.max(first(start), end(stop)));
  }

  /**
   * Removes all values but those of such a range.
   *
   * @param recorded supplies a listener for each change that goes to the journal
   */
  public final void trim(long start, long stop, Supplier<RecordedListener> recorded) {
    slice(0, first(start)).remove(recorded);
    slice(Math.max(first(start), end(stop)), size()).remove(recorded);
  }

  private long first(long start) {
    return Math.clamp(start < 0 ? size() + start : start, 0, size());
  }

  private long end(long stop) {
    return Math.clamp(stop < 0 ? size() + stop : stop, -1, size() - 1) + 1;
  }

  /** The values of a topic; the queue is null if that is no list yet. */
  static final class OfList extends Values {
    private static final int MAX_QUICK = 2_048;

    final @Nullable ListQueue queue;
    final ListSlice values;

    OfList(@Nullable ListQueue queue, ListSlice values) {
      this.queue = queue;
      this.values = values;
    }

    @Override
    public long size() {
      return values.size();
    }

    @Override
    Values slice(long from, long to) {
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
    void remove(Supplier<RecordedListener> recorded) {
      if (queue != null && values.discard(queue.group) > 0) {
        queue.group.afterRecorded(recorded.get());
      }
    }
  }

  /** The values of a view, or none for a key that does not exist. */
  static final class OfView extends Values {
    private final Views views;
    private final String name;
    private final List<Element> elements;

    OfView(Views views, String name, List<Element> elements) {
      this.views = views;
      this.name = name;
      this.elements = elements;
    }

    @Override
    public long size() {
      return elements.size();
    }

    @Override
    Values slice(long from, long to) {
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
    void remove(Supplier<RecordedListener> recorded) {
      Lists.acknowledge(views.take(name, true, size(), Set.copyOf(elements)::contains), recorded);
    }
  }
}
