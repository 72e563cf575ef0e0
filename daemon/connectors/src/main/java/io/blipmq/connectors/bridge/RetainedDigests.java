package io.blipmq.connectors.bridge;

import io.blipmq.api.Message;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Remembers, by topic, a digest of the retained value that the remote broker has from this bridge.
 * Guarded by its {@link RetainedRepair}.
 *
 * <p>The digests are stored in up to {@value #NOTES} notes named {@code digests-1 <number>}, where
 * 1 is the version of the format. The number is the topic's {@link String#hashCode} modulo {@value
 * #NOTES}. A note holds one entry for each topic: the digest in hexadecimal, a space, the topic and
 * a NUL. A digest is the payload's size times 2³², plus its CRC-32C. For a value with a TTL, the
 * CRC also covers the TTL's milliseconds as decimal text.
 *
 * <p>The entry of such a value is followed by {@code expires-1:}, the time of its end in decimal
 * milliseconds since 1970, and a NUL.
 */
final class RetainedDigests {
  /** The digest of a topic without a value. It is not stored. */
  static final long NONE = 0;

  /** The digest of a topic for which the remote broker may have any value, or none. */
  static final long UNKNOWN = 1;

  private static final String PREFIX = "digests-1 ";
  private static final String EXPIRES = "expires-1:";
  private static final int NOTES = 1_024;

  private final BridgeState state;
  private final Map<Integer, Map<String, Long>> notes = new HashMap<>();
  private final SequencedSet<Integer> changed = new LinkedHashSet<>();
  private final Map<String, Expiry> expiries = new HashMap<>();

  private record Expiry(long sinceNanos, long lifeNanos) {
    static Expiry in(long millis) {
      return new Expiry(System.nanoTime(), TimeUnit.MILLISECONDS.toNanos(Math.max(0, millis)));
    }

    long leftMillis() {
      return TimeUnit.NANOSECONDS.toMillis(lifeNanos - (System.nanoTime() - sinceNanos));
    }
  }

  RetainedDigests(BridgeState state) {
    this.state = state;
  }

  static long of(@Nullable Message value) {
    if (value == null || value.size() == 0) {
      return NONE;
    }
    CRC32C checksum = new CRC32C();
    value.readPayload(checksum::update);
    if (value.ttlMillis() > 0) {
      checksum.update(Long.toString(value.ttlMillis()).getBytes(StandardCharsets.US_ASCII));
    }
    return (long) value.size() << Integer.SIZE | checksum.getValue();
  }

  /** Reads the stored digests of the wanted topics, and forgets the others. */
  void load(Predicate<String> wanted) {
    for (String number : state.names(PREFIX)) {
      String previous = "";
      for (String entry : state.get(PREFIX + number).split("\0", -1)) {
        int space = entry.indexOf(' ');
        String topic = entry.substring(space + 1);
        if (space > 0 && wanted.test(topic)) {
          note(number(topic)).put(topic, Long.parseLong(entry, 0, space, 16));
        } else if (space > 0) {
          changed.add(number(topic));
        } else if (entry.startsWith(EXPIRES) && get(previous) != NONE) {
          long endMillis = Long.parseLong(entry.substring(EXPIRES.length()));
          expiries.put(previous, Expiry.in(endMillis - System.currentTimeMillis()));
        }
        previous = topic;
      }
      if (state.get(PREFIX + number).isEmpty()) {
        state.remove(PREFIX + number);
      }
    }
  }

  long get(String topic) {
    return notes.getOrDefault(number(topic), Map.of()).getOrDefault(topic, NONE);
  }

  void put(String topic, long digest) {
    if (get(topic) != digest) {
      note(number(topic)).compute(topic, (key, before) -> digest == NONE ? null : digest);
      expiries.remove(topic);
      changed.add(number(topic));
    }
  }

  /** Notes when the value with the topic's current digest expires. */
  void expiresIn(String topic, long millis) {
    if (expiries.put(topic, Expiry.in(millis)) == null) {
      changed.add(number(topic));
    }
  }

  boolean hasExpired(String topic) {
    Expiry expiry = expiries.get(topic);
    return expiry != null && expiry.leftMillis() <= 0;
  }

  List<String> topics() {
    return notes.values().stream().flatMap(note -> note.keySet().stream()).toList();
  }

  /** Stores changed notes, the longest changed first, until about that much has been written. */
  void store(long maxBytes) {
    for (long bytes = 0; bytes < maxBytes && !changed.isEmpty(); ) {
      int number = changed.removeFirst();
      StringBuilder text = new StringBuilder();
      note(number)
          .forEach((topic, digest) -> {
            text.append(Long.toHexString(digest)).append(' ').append(topic).append('\0');
            Expiry expiry = expiries.get(topic);
            if (expiry != null) {
              text.append(EXPIRES)
                  .append(System.currentTimeMillis() + expiry.leftMillis())
                  .append('\0');
            }
          });
      if (text.isEmpty()) {
        notes.remove(number);
        state.remove(PREFIX + number);
      } else {
        state.put(PREFIX + number, text.toString());
      }
      bytes += text.length();
    }
  }

  private Map<String, Long> note(int number) {
    return notes.computeIfAbsent(number, key -> new HashMap<>(2));
  }

  private static int number(String topic) {
    return Math.floorMod(topic.hashCode(), NOTES);
  }
}
