package io.blipmq.core;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Pages through a topic's messages, forwards or backwards; those of several partitions by the times
 * of their creation. Consumes nothing. A page ends early where finding its messages would cost too
 * much: whoever searches goes on behind it. For threads that may wait; each serves for one page.
 */
public final class MessageBrowser {
  /** So many messages, and bytes of them, are looked at for a page, of all partitions together. */
  private static final int MOST_SEARCHED = 10_000;

  private static final long MOST_SEARCHED_BYTES = 64 << 20;

  /** A page ends with the message with which it reaches so many bytes of memory. */
  private static final long MOST_BYTES = 1 << 20;

  /** The first stretch that is read backwards, in offsets; each one is twice that before it. */
  private static final int FIRST_STRETCH = 16;

  private static final long LARGEST_STRETCH_BYTES = 8 << 20;

  private final Broker broker;
  private final BrokerTopic topic;
  private final Choice choice;
  private final int parts;
  private long searched;

  /** The size of the messages that the walks so far have kept. */
  private long keptBytes;

  /**
   * What is looked for.
   *
   * @param partition the only one that is looked at; negative for all
   * @param most the most messages of a page
   */
  public record Choice(int partition, Predicate<Message> wanted, int most) {}

  /** A message and where it is. */
  public record Found(int partition, long offset, Message message) {}

  /**
   * A part of a topic.
   *
   * @param first for each partition, the offset where it begins
   * @param next for each partition, the offset behind it
   * @param searched how many messages were looked at
   */
  public record Page(List<Found> messages, List<Long> first, List<Long> next, long searched) {}

  /** What one partition has, in the order of the way from one offset to the other. */
  private record Walk(List<Hit> found, long start, long end) {}

  /**
   * A candidate for the page. Each partition has at least one, so with many partitions most of them
   * do not keep their message, and those that reach the page read it again.
   */
  private record Hit(int partition, long offset, long createdMillis, @Nullable Message message) {}

  MessageBrowser(Broker broker, String topic, Choice choice) {
    this.broker = broker;
    this.topic = broker.topics().require(topic);
    this.choice = choice;
    int partitions = this.topic.partitions().size();
    this.parts = choice.partition() < 0 ? partitions : 1;
    if (choice.partition() >= partitions) {
      throw new BlipException.InvalidRequest(
          "topic %s has no partition %d; it has %d, from 0"
              .formatted(topic, choice.partition(), partitions));
    }
  }

  /** Where a position is: an offset for each partition. */
  public List<Long> place(StartPosition position) {
    return topic.partitions().stream().map(partition -> offset(partition, position)).toList();
  }

  static long offset(Partition partition, StartPosition position) {
    return switch (position) {
      case StartPosition.Earliest ignored -> 0;
      case StartPosition.Latest ignored -> partition.visible();
      case StartPosition.LastCommitted ignored ->
          throw new BlipException.InvalidRequest("only groups have committed something");
      case StartPosition.Offset at -> at.offset();
      case StartPosition.Time at -> offset(partition, at.time().toEpochMilli());
    };
  }

  /** The first message created at or after that time; the end if there is none. */
  private static long offset(Partition partition, long millis) {
    long[] found = {partition.visible()};
    var ignored =
        MessageScan.run(
            partition,
            partition.placeAt(millis).offset(),
            partition.visible(),
            (offset, message) -> {
              boolean before = message.createdMillis() < millis;
              found[0] = before ? found[0] : offset;
              return before;
            });
    return found[0];
  }

  /** The page that begins at an offset of each partition; empty for the earliest. */
  public Page after(List<Long> offsets) {
    List<Walk> walks = new ArrayList<>();
    for (Partition partition : topic.partitions()) {
      long from = offsets.isEmpty() ? partition.first() : offset(offsets, partition);
      walks.add(isChosen(partition) ? forwards(partition, from) : new Walk(List.of(), from, from));
    }
    List<Found> page = new ArrayList<>();
    List<Long> next = merge(walks, true, page);
    return new Page(page, walks.stream().map(Walk::start).toList(), next, searched);
  }

  /** The page that ends before an offset of each partition; empty for the end. */
  public Page before(List<Long> offsets) {
    List<Walk> walks = new ArrayList<>();
    for (Partition partition : topic.partitions()) {
      long to = offsets.isEmpty() ? partition.visible() : offset(offsets, partition);
      walks.add(isChosen(partition) ? backwards(partition, to) : new Walk(List.of(), to, to));
    }
    List<Found> page = new ArrayList<>();
    List<Long> first = merge(walks, false, page);
    return new Page(page.reversed(), first, walks.stream().map(Walk::start).toList(), searched);
  }

  private boolean isChosen(Partition partition) {
    return choice.partition() < 0 || choice.partition() == partition.index();
  }

  private long offset(List<Long> offsets, Partition partition) {
    if (offsets.size() != topic.partitions().size()) {
      throw new BlipException.InvalidRequest(
          "a place in topic %s has %d offsets, one for each partition, not %d"
              .formatted(topic.name(), topic.partitions().size(), offsets.size()));
    }
    return Math.min(offsets.get(partition.index()), partition.visible());
  }

  /** Fills a page from the partitions; returns where each of them goes on. */
  private List<Long> merge(List<Walk> walks, boolean forwards, List<Found> page) {
    int[] taken = new int[walks.size()];
    int best = 0;
    long bytes = 0;
    while (page.size() < choice.most() && bytes < MOST_BYTES && best >= 0) {
      best = -1;
      for (int i = 0; i < taken.length; i++) {
        if (taken[i] < walks.get(i).found().size()
            && (best < 0 || forwards == (created(walks, taken, i) < created(walks, taken, best)))) {
          best = i;
        }
      }
      if (best >= 0) {
        bytes += add(walks.get(best).found().get(taken[best]++), page);
      }
    }
    List<Long> rest = new ArrayList<>();
    for (int i = 0; i < taken.length; i++) {
      Walk walk = walks.get(i);
      boolean all = taken[i] == walk.found().size();
      rest.add(all ? walk.end() : walk.found().get(taken[i]).offset() + (forwards ? 0 : 1));
    }
    return rest;
  }

  private static long created(List<Walk> walks, int[] taken, int walk) {
    return walks.get(walk).found().get(taken[walk]).createdMillis();
  }

  /** Adds a message to the page, unless it has gone since it was found; returns its size. */
  private long add(Hit hit, List<Found> page) {
    int before = page.size();
    MessageScan.Visitor visitor =
        (offset, message) -> page.add(new Found(hit.partition(), offset, message));
    if (hit.message() != null) {
      var ignored = visitor.see(hit.offset(), hit.message());
    } else {
      var ignored =
          MessageScan.run(
              topic.partitions().get(hit.partition()), hit.offset(), hit.offset() + 1, visitor);
    }
    return page.size() > before ? page.getLast().message().memoryBytes() : 0;
  }

  private Walk walk(List<Found> found, long start, long end) {
    List<Hit> hits = new ArrayList<>();
    for (Found one : found) {
      Message message = one.message();
      hits.add(
          new Hit(
              one.partition(),
              one.offset(),
              message.createdMillis(),
              keptBytes < 2 * MOST_BYTES ? message : null));
      keptBytes += message.memoryBytes();
    }
    return new Walk(hits, start, end);
  }

  private Walk forwards(Partition partition, long from) {
    Search search = new Search(partition);
    long end =
        MessageScan.run(
            partition,
            from,
            Long.MAX_VALUE,
            (offset, message) -> {
              search.look(offset, message);
              return !search.isOver();
            });
    return walk(search.found, from, end);
  }

  /** In stretches, each of which is read forwards, as the log is. */
  private Walk backwards(Partition partition, long to) {
    long least = Math.min(to, partition.first());
    Search search = new Search(partition);
    long from = to;
    long length = FIRST_STRETCH;
    while (from > least && !search.isOver()) {
      long before = Math.max(least, from - length);
      Search stretch = new Search(partition);
      long end =
          MessageScan.run(
              partition,
              before,
              from,
              (offset, message) -> {
                stretch.look(offset, message);
                return stretch.lookedBytes < LARGEST_STRETCH_BYTES;
              });
      search.lookedLike(stretch);
      if (end < from && length > 1) {
        length = Math.max(1, length / FIRST_STRETCH);
        continue;
      }
      from = search.takeBackwards(stretch.found, before);
      length = Math.min(2 * length, MOST_SEARCHED / parts);
    }
    return walk(search.found, to, from);
  }

  /** What is found in one partition, within its share of what a page may cost. */
  private final class Search {
    private final Partition partition;
    private final List<Found> found = new ArrayList<>();
    private long foundBytes;
    private long looked;
    private long lookedBytes;

    Search(Partition partition) {
      this.partition = partition;
    }

    private boolean isFull() {
      return found.size() >= choice.most() || foundBytes >= MOST_BYTES / parts;
    }

    boolean isOver() {
      return isFull()
          || looked >= MOST_SEARCHED / parts
          || lookedBytes >= MOST_SEARCHED_BYTES / parts;
    }

    void look(long offset, Message message) {
      searched++;
      looked++;
      lookedBytes += message.memoryBytes();
      if (!isExpired(message)
          && choice.wanted().test(message)
          && DeadLetterQueue.isOpen(broker, partition, offset)) {
        take(new Found(partition.index(), offset, message));
      }
    }

    private boolean isExpired(Message message) {
      return topic.expires(message)
          && message.createdMillis() + topic.ttlMillis(message) <= broker.services().millis();
    }

    private void take(Found one) {
      found.add(one);
      foundBytes += one.message().memoryBytes();
    }

    void lookedLike(Search stretch) {
      looked += stretch.looked;
      lookedBytes += stretch.lookedBytes;
    }

    /** Takes the last ones of a stretch; returns where the next one has to end. */
    long takeBackwards(List<Found> stretch, long before) {
      for (Found one : stretch.reversed()) {
        if (isFull()) {
          return found.getLast().offset();
        }
        take(one);
      }
      return before;
    }
  }
}
