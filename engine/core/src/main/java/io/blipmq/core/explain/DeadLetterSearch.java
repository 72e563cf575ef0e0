package io.blipmq.core.explain;

import io.blipmq.api.BlipException;
import io.blipmq.core.explain.DeadLetterCauses.Cause;
import io.blipmq.core.subscription.DeadLetters;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The result of looking for the dead letter of one message, from the newest letter backwards. The
 * search may wait for the log.
 *
 * @param complete whether the letter was found or all stored letters were read
 */
record DeadLetterSearch(Optional<Letter> letter, boolean complete) {
  static final DeadLetterSearch NONE = new DeadLetterSearch(Optional.empty(), true);

  private static final int STEP = 1_000;
  private static final long MAX_BYTES = 256 << 20;

  /** A dead letter, by its place in the dead-letter topic. */
  record Letter(Partition partition, long offset, Cause cause) {}

  static DeadLetterSearch run(Partition letters, int partition, long offset) {
    String wantedPartition = Integer.toString(partition);
    String wantedOffset = Long.toString(offset);
    List<Letter> found = new ArrayList<>();
    long[] bytes = {0};
    MessageScan.Visitor visitor =
        (at, letter) -> {
          if (wantedOffset.equals(letter.headers().getOrNull(DeadLetters.OFFSET))
              && wantedPartition.equals(letter.headers().getOrNull(DeadLetters.PARTITION))) {
            found.add(new Letter(letters, at, Cause.of(letter.headers())));
          }
          bytes[0] += letter.memoryBytes();
          return bytes[0] < MAX_BYTES;
        };
    long first = letters.firstKept();
    try {
      for (long to = letters.visible(); to > first && bytes[0] < MAX_BYTES; to -= STEP) {
        var ignored = MessageScan.run(letters, Math.max(first, to - STEP), to, visitor);
        if (!found.isEmpty()) {
          return new DeadLetterSearch(Optional.of(found.getLast()), true);
        }
      }
    } catch (BlipException e) {
      // Other checks report a journal that cannot be read, or memory that is full.
      return new DeadLetterSearch(Optional.empty(), false);
    }
    return new DeadLetterSearch(Optional.empty(), bytes[0] < MAX_BYTES);
  }
}
