package io.blipmq.api;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Selects a page of messages for {@link Admin#browse}. Instances are immutable; the methods that
 * set an option return modified copies.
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

  /**
   * Reads forwards from the given offsets, one per partition, such as {@link MessagePage#after}.
   */
  public BrowseOptions after(List<Long> offsets) {
    return at(false, offsets, Optional.empty());
  }

  /** Reads forwards from a position, which must not be {@link StartPosition.LastCommitted}. */
  public BrowseOptions after(StartPosition position) {
    return at(false, List.of(), Optional.of(position));
  }

  /**
   * Reads the page that ends before the given offsets, one per partition, such as {@link
   * MessagePage#before}.
   */
  public BrowseOptions before(List<Long> offsets) {
    return at(true, offsets, Optional.empty());
  }

  /**
   * Reads the page that ends before a position, which must not be {@link
   * StartPosition.LastCommitted}.
   */
  public BrowseOptions before(StartPosition position) {
    return at(true, List.of(), Optional.of(position));
  }

  private BrowseOptions at(
      boolean backwards, List<Long> offsets, Optional<StartPosition> position) {
    offsets.forEach(StartPosition.Offset::new); // rejects a negative offset
    return new BrowseOptions(
        new Place(backwards, List.copyOf(offsets), position), partition, filter, text, max);
  }

  /** Reads only the partition with the given zero-based number. */
  public BrowseOptions withPartition(int partition) {
    if (partition < 0) {
      throw new BlipException.InvalidRequest("the partition is " + partition + "; use 0 or more");
    }
    return new BrowseOptions(place, OptionalInt.of(partition), filter, text, max);
  }

  /** Selects only messages that match a {@linkplain SubscribeOptions#withFilter filter}. */
  public BrowseOptions withFilter(String filter) {
    return new BrowseOptions(place, partition, filter, text, max);
  }

  /**
   * Selects only messages whose payload, key or headers contain the given text, ignoring case. The
   * text must have 1 to 1,000 characters.
   */
  public BrowseOptions withText(String text) {
    return new BrowseOptions(place, partition, filter, Optional.of(text), max);
  }

  /** Sets the maximum number of messages per page, from 1 to 1,000. The default is 100. */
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

  /**
   * Returns the offsets. The list is empty if a position was given instead, or if the oldest or
   * newest messages are selected.
   */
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

  /** Returns the filter, or an empty string if there is none. */
  public String filter() {
    return filter;
  }

  /** Returns the text to search for. */
  public Optional<String> text() {
    return text;
  }

  /** Returns the maximum number of messages per page. */
  public int max() {
    return max;
  }
}
