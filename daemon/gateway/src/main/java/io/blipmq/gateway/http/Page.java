package io.blipmq.gateway.http;

import io.blipmq.wire.JsonWriter;
import java.util.Collection;
import java.util.Iterator;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A page of a list that is sorted by a key. It ends after {@code limit} entries, or with the entry
 * that brings it to {@value #MAX_BYTES} bytes. Every list in a response is written by this class.
 *
 * @param after the last key of the previous page; empty for the first page
 * @param limit the maximum number of entries
 */
public record Page(String after, int limit) {
  /** A list takes no further entry once it has this size. */
  public static final int MAX_BYTES = 1 << 20;

  private static final int MOST = 1_000;
  private static final int DEFAULT = 100;

  /** Reads the parameters {@code after} and {@code limit}. */
  public static Page of(Query query) {
    return new Page(query.text("after").orElse(""), (int) query.number("limit", 1, MOST, DEFAULT));
  }

  /**
   * Writes the page as a member. If more entries follow, adds {@code next}, which is the {@code
   * after} of the following page.
   *
   * @param found the sorted entries after {@link #after}; one more than the limit is enough
   */
  public <T> void write(
      JsonWriter json,
      String name,
      Iterable<T> found,
      Function<T, String> key,
      Consumer<T> element) {
    int end = json.name(name).beginArray().size() + MAX_BYTES;
    Iterator<T> rest = found.iterator();
    String next = "";
    for (int count = 0; count < limit && json.size() < end && rest.hasNext(); count++) {
      T entry = rest.next();
      element.accept(entry);
      next = key.apply(entry);
    }
    json.endArray();
    if (rest.hasNext()) {
      json.name("next").value(next);
    }
  }

  /**
   * Writes a list that has no following page, such as a ranking or a list within an entry. If it is
   * too large, the member {@code more_<name>} counts the entries that are left out.
   */
  public static <T> void writeBounded(
      JsonWriter json, String name, Collection<T> all, Consumer<T> element) {
    int end = json.name(name).beginArray().size() + MAX_BYTES;
    int left = all.size();
    for (Iterator<T> rest = all.iterator(); json.size() < end && rest.hasNext(); left--) {
      element.accept(rest.next());
    }
    json.endArray();
    if (left > 0) {
      json.name("more_" + name).value(left);
    }
  }
}
