package io.blipmq.journal.recovery;

import io.blipmq.journal.segment.Finding;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An unreadable range of a segment. Its bytes are saved in a file that stays until an operator
 * moves it away, and whose name holds all of these values.
 *
 * @param segment the segment's first id
 * @param offset the start of the range in the segment, in bytes
 * @param firstLostId the id of the first lost record
 * @param lostRecords the number of lost records; 0 if the damage was between records
 */
public record Damage(long segment, long offset, long firstLostId, long lostRecords) {
  private static final Pattern NAME =
      Pattern.compile("damaged-(\\d{1,18})-at-(\\d{1,18})-lost-(\\d{1,18})-(\\d{1,18})\\.bytes");

  /** Returns the damage that a finding describes. */
  public static Damage of(Finding found) {
    return new Damage(found.segment(), found.from(), found.firstLostId(), found.lostRecords());
  }

  /**
   * Returns the name of the file with the saved bytes. That file is empty for a missing segment.
   */
  public String file() {
    return String.format(
        Locale.ROOT,
        "damaged-%d-at-%d-lost-%d-%d.bytes",
        segment,
        offset,
        firstLostId,
        lostRecords);
  }

  /** Parses a name made by {@link #file}; empty for any other name. */
  public static Optional<Damage> ofFile(String name) {
    Matcher matcher = NAME.matcher(name);
    if (!matcher.matches()) {
      return Optional.empty();
    }
    return Optional.of(
        new Damage(
            Long.parseLong(matcher.group(1)),
            Long.parseLong(matcher.group(2)),
            Long.parseLong(matcher.group(3)),
            Long.parseLong(matcher.group(4))));
  }

  /** Describes the lost records. */
  public String lost() {
    return lostRecords == 0
        ? "no record is lost"
        : "records %d to %d are lost".formatted(firstLostId, firstLostId + lostRecords - 1);
  }
}
