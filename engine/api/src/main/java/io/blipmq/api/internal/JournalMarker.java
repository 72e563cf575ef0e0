package io.blipmq.api.internal;

import java.util.Collection;
import java.util.Locale;
import java.util.OptionalLong;

/**
 * The facts that a journal keeps in the names of empty files: two digits for the kind of fact and
 * its version, 18 digits for the value, and {@code .reclaimed}.
 *
 * <p>Such a name counts as the marker of a deleted segment whose id is too high to exist. So these
 * files are copied and replaced together with the segments, and none is left beside another
 * journal. An empty file also cannot be torn, and fits on a full disk.
 */
public enum JournalMarker {
  /** The random number that tells this journal from others. */
  IDENTITY("93"),
  /** The id of the last record at the last clean stop. The journal never ends before it. */
  CLEAN_END("94");

  /** All values are below this. */
  public static final long LIMIT = 1_000_000_000_000_000_000L;

  private static final String SUFFIX = ".reclaimed";

  private final String prefix;

  JournalMarker(String prefix) {
    this.prefix = prefix;
  }

  /** Returns the name of the file that holds a value. */
  public String file(long value) {
    return String.format(Locale.ROOT, "%s%018d%s", prefix, value, SUFFIX);
  }

  /** Returns whether a file is such a marker. */
  public boolean matches(String name) {
    return name.startsWith(prefix)
        && name.endsWith(SUFFIX)
        && JournalFiles.NAME.matcher(name).matches();
  }

  static boolean isMarker(String name) {
    return IDENTITY.matches(name) || CLEAN_END.matches(name);
  }

  /** Returns the value in a folder with these files; the highest, if a crash has left several. */
  public OptionalLong find(Collection<String> names) {
    return names.stream()
        .filter(this::matches)
        .mapToLong(
            name -> Long.parseLong(name, prefix.length(), name.length() - SUFFIX.length(), 10))
        .max();
  }
}
