package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.BrowseOptions;
import io.blipmq.api.Message;
import io.blipmq.api.MessagePage;
import io.blipmq.api.MessagePage.Entry;
import io.blipmq.api.StartPosition;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.delivery.MessageFilter;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.registry.TopicRegistry;
import io.blipmq.core.search.MessageFinder;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.StoredNames;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads one page of a topic's messages, forwards or backwards, merging the partitions by creation
 * time. Consumes nothing. A page ends early if finding its messages would cost too much, and the
 * caller continues from its end. For threads that may wait; use one instance for each page.
 *
 * <p>A page of some names in a pattern topic passes over the others. For a single name, an index
 * finds the offsets.
 */
final class MessageBrowser {
  /** The most messages, and bytes, that one page examines in all partitions together. */
  private static final int MAX_SEARCHED = 10_000;

  private static final long MAX_SEARCHED_BYTES = 64 << 20;

  /** A page ends with the message that brings it to this many bytes of memory. */
  private static final long MAX_BYTES = 1 << 20;

  /** The length of the first range that is read backwards; each further one is twice as long. */
  private static final int FIRST_STRETCH = 16;

  private static final long LARGEST_STRETCH_BYTES = 8 << 20;

  /** The longest range that is looked up in the index at once. */
  private static final int LARGEST_INDEXED_STRETCH = 1 << 16;

  /** A byte that only the index has to read counts this many times less. */
  private static final int INDEXED_DISCOUNT = 16;

  private final Registry registry;
  private final MessageFinder finder;
  private final String names;
  private final boolean indexed;
  private final BrokerTopic topic;
  private final BrowseOptions options;
  private final Predicate<Message> wanted;
  private final boolean payloads;
  private final int parts;
  private long searched;

  /** The size of the messages that the walks have kept so far. */
  private long keptBytes;

  /** One partition's matches in reading order, and the offsets where the read began and ended. */
  private record Walk(List<Hit> found, long start, long end) {}

  /**
   * A candidate for the page. Every partition contributes at least one. To save memory with many
   * partitions, most hits do not keep their message; it is read again if the hit is added to the
   * page.
   */
  private record Hit(int partition, long offset, long createdMillis, @Nullable Message message) {}

  MessageBrowser(
      Registry registry,
      MessageFinder finder,
      String topic,
      BrowseOptions options,
      boolean seesPayloads) {
    if (options.text().isPresent() && !seesPayloads) {
      throw new BlipException.NotPermitted(
          "this login cannot see payloads (console.payloads), so it cannot search them");
    }
    Predicate<Message> filter = MessageFilter.parse(options.filter());
    this.wanted = options.text().map(TextSearch::new).map(filter::and).orElse(filter);
    this.registry = registry;
    this.finder = finder;
    this.names = topic;
    this.topic = NamedTopics.require(registry, topic);
    this.indexed = this.topic.isPattern() && !Patterns.hasWildcard(topic);
    this.options = options;
    this.payloads = seesPayloads || topic.startsWith(TopicRegistry.SYSTEM);
    int partitions = this.topic.partitions().size();
    this.parts = options.partition().isEmpty() ? partitions : 1;
    if (options.partition().orElse(0) >= partitions) {
      throw new BlipException.InvalidRequest(
          "topic %s has no partition %d; it has %d, numbered from 0"
              .formatted(topic, options.partition().getAsInt(), partitions));
    }
  }

  MessagePage page() {
    List<Long> offsets =
        options
            .position()
            .map(position -> topic.partitions().stream().map(one -> offset(one, position)).toList())
            .orElse(options.offsets());
    return options.backwards() ? before(offsets) : after(offsets);
  }

  /**
   * Returns a copy for a caller who may not see the payload, and perhaps no key or header either.
   */
  static Message withoutPayload(Message message, boolean withHeaders) {
    Message.Builder copy =
        Message.builder("").qos(message.qos()).createdMillis(message.createdMillis());
    copy.name(message.nameOrNull());
    return (withHeaders ? copy.key(message.keyOrNull()).headers(message.headers()) : copy).build();
  }

  static long offset(Partition partition, StartPosition position) {
    return switch (position) {
      case StartPosition.Earliest ignored -> 0;
      case StartPosition.Latest ignored -> partition.visible();
      case StartPosition.LastCommitted ignored ->
          throw new BlipException.InvalidRequest("only groups have a committed position");
      case StartPosition.Offset at -> at.offset();
      case StartPosition.Time at -> offset(partition, at.time().toEpochMilli());
    };
  }

  /** Returns the offset of the first message created at or after a time, or the end. */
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

  /**
   * Returns the page from the given offsets on, one per partition, or from the earliest messages if
   * the list is empty.
   */
  private MessagePage after(List<Long> offsets) {
    List<Walk> walks = new ArrayList<>();
    for (Partition partition : topic.partitions()) {
      long from = offsets.isEmpty() ? partition.first() : offset(offsets, partition);
      walks.add(isChosen(partition) ? forwards(partition, from) : new Walk(List.of(), from, from));
    }
    List<Entry> page = new ArrayList<>();
    List<Long> next = merge(walks, true, page);
    return MessagePage.of(page, walks.stream().map(Walk::start).toList(), next, searched);
  }

  /** The page that ends before an offset of each partition; empty for the end. */
  private MessagePage before(List<Long> offsets) {
    List<Walk> walks = new ArrayList<>();
    for (Partition partition : topic.partitions()) {
      long to = offsets.isEmpty() ? partition.visible() : offset(offsets, partition);
      walks.add(isChosen(partition) ? backwards(partition, to) : new Walk(List.of(), to, to));
    }
    List<Entry> page = new ArrayList<>();
    List<Long> first = merge(walks, false, page);
    return MessagePage.of(
        page.reversed(), first, walks.stream().map(Walk::start).toList(), searched);
  }

  private boolean isChosen(Partition partition) {
    return options.partition().orElse(partition.index()) == partition.index();
  }

  private long offset(List<Long> offsets, Partition partition) {
    if (offsets.size() != topic.partitions().size()) {
      throw new BlipException.InvalidRequest(
          "a position in topic %s needs %d offsets, one for each partition, not %d"
              .formatted(topic.name(), topic.partitions().size(), offsets.size()));
    }
    return Math.min(offsets.get(partition.index()), partition.visible());
  }

  /** Fills a page from the partitions; returns the offset at which each of them continues. */
  private List<Long> merge(List<Walk> walks, boolean forwards, List<Entry> page) {
    int[] taken = new int[walks.size()];
    int best = 0;
    long bytes = 0;
    while (page.size() < options.max() && bytes < MAX_BYTES && best >= 0) {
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
  private long add(Hit hit, List<Entry> page) {
    int before = page.size();
    MessageScan.Visitor visitor =
        (offset, message) ->
            page.add(
                Entry.of(
                    hit.partition(), offset, payloads ? message : withoutPayload(message, true)));
    if (hit.message() != null) {
      var ignored = visitor.see(hit.offset(), hit.message());
    } else {
      var ignored =
          MessageScan.run(
              topic.partitions().get(hit.partition()), hit.offset(), hit.offset() + 1, visitor);
    }
    return page.size() > before ? page.getLast().message().memoryBytes() : 0;
  }

  private Walk walk(List<Entry> found, long start, long end) {
    List<Hit> hits = new ArrayList<>();
    for (Entry one : found) {
      Message message = one.message();
      hits.add(
          new Hit(
              one.partition(),
              one.offset(),
              message.createdMillis(),
              keptBytes < 2 * MAX_BYTES ? message : null));
      keptBytes += message.memoryBytes();
    }
    return new Walk(hits, start, end);
  }

  private Walk forwards(Partition partition, long from) {
    Search search = new Search(partition);
    long visible = partition.visible();
    long end = from;
    long length = indexed ? FIRST_STRETCH : visible;
    while (end < visible && !search.isOver()) {
      end = Math.max(end, partition.resume(end).offset());
      end = search.read(end, Math.min(visible, end + length), search::isOver);
      length = indexed ? Math.min(2 * length, LARGEST_INDEXED_STRETCH) : length;
    }
    return walk(search.found, from, end);
  }

  /** Walks backwards in ranges, because the log can only be read forwards. */
  private Walk backwards(Partition partition, long to) {
    long least = Math.min(to, partition.first());
    Search search = new Search(partition);
    long from = to;
    long length = FIRST_STRETCH;
    while (from > least && !search.isOver()) {
      long before = Math.max(least, from - length);
      Search stretch = new Search(partition);
      long end = stretch.read(before, from, () -> stretch.scannedBytes >= LARGEST_STRETCH_BYTES);
      search.addScanned(stretch);
      if (end < from && length > 1) {
        length = Math.max(1, length / FIRST_STRETCH);
        continue;
      }
      from = search.takeBackwards(stretch.found, before);
      length = Math.min(2 * length, indexed ? LARGEST_INDEXED_STRETCH : MAX_SEARCHED / parts);
    }
    return walk(search.found, to, from);
  }

  /** The matches in one partition, within that partition's share of the page's limits. */
  private final class Search {
    private final Partition partition;
    private final List<Entry> found = new ArrayList<>();
    private long foundBytes;
    private long scanned;
    private long scannedBytes;

    Search(Partition partition) {
      this.partition = partition;
    }

    private boolean isFull() {
      return found.size() >= options.max() || foundBytes >= MAX_BYTES / parts;
    }

    boolean isOver() {
      return isFull()
          || scanned >= MAX_SEARCHED / parts
          || scannedBytes >= MAX_SEARCHED_BYTES / parts;
    }

    /** Reads a range until it should stop; returns the offset at which to continue. */
    long read(long from, long to, BooleanSupplier stops) {
      MessageScan.Visitor visitor =
          (offset, message) -> {
            scan(offset, message);
            return !stops.getAsBoolean();
          };
      if (!indexed || from >= to) {
        return MessageScan.run(partition, from, to, visitor);
      }
      long end = finder.scanName(partition, names, from, to, visitor);
      scannedBytes += partition.bytes(from, end) / INDEXED_DISCOUNT;
      return end;
    }

    private void scan(long offset, Message message) {
      scannedBytes += message.memoryBytes();
      if (!StoredNames.matches(names, message)) {
        return;
      }
      searched++;
      scanned++;
      if (!isExpired(message)
          && wanted.test(message)
          && DeadLetterQueue.isOpen(registry, partition, offset)) {
        take(Entry.of(partition.index(), offset, message));
      }
    }

    private boolean isExpired(Message message) {
      return topic.isExpired(message);
    }

    private void take(Entry one) {
      found.add(one);
      foundBytes += one.message().memoryBytes();
    }

    void addScanned(Search stretch) {
      scanned += stretch.scanned;
      scannedBytes += stretch.scannedBytes;
    }

    /** Takes a range's matches, newest first; returns the end offset for the next range. */
    long takeBackwards(List<Entry> stretch, long before) {
      for (Entry one : stretch.reversed()) {
        if (isFull()) {
          return found.getLast().offset();
        }
        take(one);
      }
      return before;
    }
  }
}
