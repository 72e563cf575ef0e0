package io.blipmq.api;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Selects a page of messages for {@link Admin#browse}. Immutable; the methods that set something
 * return changed copies.
 */
public final class BrowseOptions {
  private static final int MAX_MESSAGES = 1_000;
  private static final BrowseOptions OLDEST =
      new BrowseOptions(
          new Place(false, List.of(), Optional.empty()),
          OptionalInt.empty(),
          "",
          Optional.empty(),
          100);

  private final Place place;
  private final OptionalInt partition;
  private final String filter;
  private final Optional<String> text;
  private final int max;

  private record Place(boolean backwards, List<Long> offsets, Optional<StartPosition> position) {}

  private BrowseOptions(
      Place place, OptionalInt partition, String filter, Optional<String> text, int max) {
    this.place = place;
    this.partition = partition;
    this.filter = filter;
    this.text = text;
    this.max = max;
  }

  /** Selects the oldest 100 messages. */
  public static BrowseOptions oldest() {
    return OLDEST;
  }

  /** Selects the newest 100 messages. */
  public static BrowseOptions newest() {
    return OLDEST.before(List.of());
  }

  /** Reads forwards from an offset of each partition, such as {@link MessagePage#after}. */
  public BrowseOptions after(List<Long> offsets) {
    return at(false, offsets, Optional.empty());
  }

  /** Reads forwards from a position, other than {@link StartPosition.LastCommitted}. */
  public BrowseOptions after(StartPosition position) {
    return at(false, List.of(), Optional.of(position));
  }

  /**
   * Reads the page that ends before an offset of each partition, such as {@link
   * MessagePage#before}.
   */
  public BrowseOptions before(List<Long> offsets) {
    return at(true, offsets, Optional.empty());
  }

  /** Reads the page that ends before a position, other than {@link StartPosition.LastCommitted}. */
  public BrowseOptions before(StartPosition position) {
    return at(true, List.of(), Optional.of(position));
  }

  private BrowseOptions at(
      boolean backwards, List<Long> offsets, Optional<StartPosition> position) {
    offsets.forEach(StartPosition.Offset::new); // refuses a negative one
    return new BrowseOptions(
        new Place(backwards, List.copyOf(offsets), position), partition, filter, text, max);
  }

  /** Reads only one partition, counted from 0. */
  public BrowseOptions withPartition(int partition) {
    if (partition < 0) {
      throw new BlipException.InvalidRequest("partition " + partition + "; partitions start at 0");
    }
    return new BrowseOptions(place, OptionalInt.of(partition), filter, text, max);
  }

  /** Keeps only messages that match a filter, as {@link SubscribeOptions#withFilter} takes it. */
  public BrowseOptions withFilter(String filter) {
    return new BrowseOptions(place, partition, filter, text, max);
  }

  /**
   * Keeps only messages with this text, 1 to 1,000 characters in any case, in the payload, the key
   * or a header.
   */
  public BrowseOptions withText(String text) {
    return new BrowseOptions(place, partition, filter, Optional.of(text), max);
  }

  /** Sets the most messages of a page, from 1 to 1,000. */
  public BrowseOptions withMax(int max) {
    if (max < 1 || max > MAX_MESSAGES) {
      throw new BlipException.InvalidRequest(
          "a page of " + max + " messages; use 1 to " + MAX_MESSAGES);
    }
    return new BrowseOptions(place, partition, filter, text, max);
  }

  /** Returns whether the page ends at its offsets or position, instead of beginning there. */
  public boolean backwards() {
    return place.backwards();
  }

  /** Returns the offsets; empty for a position, and for the oldest and the newest messages. */
  public List<Long> offsets() {
    return place.offsets();
  }

  /** Returns the position, if one was given instead of offsets. */
  public Optional<StartPosition> position() {
    return place.position();
  }

  /** Returns the only partition to read; empty for all. */
  public OptionalInt partition() {
    return partition;
  }

  /** Returns the filter; empty for none. */
  public String filter() {
    return filter;
  }

  /** Returns the text to search for. */
  public Optional<String> text() {
    return text;
  }

  /** Returns the most messages of a page. */
  public int max() {
    return max;
  }
}
