package io.blipmq.core.registry;

import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.StringJoiner;

/**
 * Knows how recent the messages of this run's deleted topics were, so that a replay by time learns
 * that it begins before them. Guarded by the registry lock.
 *
 * <p>The names that share a first level have one note, with a pattern that matches all of them. So
 * it takes bounded memory, and errs only toward a possible gap.
 */
final class DeletedHistory {
  private static final int MAX_NOTES = 64;

  private static final class Note {
    String pattern;
    long newestMillis;

    Note(String pattern) {
      this.pattern = pattern;
    }
  }

  /** By first level, the oldest note first. */
  private final SequencedMap<String, Note> notes = new LinkedHashMap<>();

  private long forgottenMillis = Long.MIN_VALUE;

  /** Notes a topic that had no message after a time. */
  void add(String topic, long newestMillis) {
    int slash = topic.indexOf('/');
    Note note =
        notes.computeIfAbsent(slash < 0 ? topic : topic.substring(0, slash), _ -> new Note(topic));
    if (Patterns.hasWildcard(topic)
        ? !Patterns.covers(note.pattern, topic)
        : !TopicName.matches(note.pattern, topic)) {
      note.pattern = widened(note.pattern, topic);
    }
    note.newestMillis = Math.max(note.newestMillis, newestMillis);
    if (notes.size() > MAX_NOTES) {
      forgottenMillis = Math.max(forgottenMillis, notes.pollFirstEntry().getValue().newestMillis);
    }
  }

  private static String widened(String pattern, String topic) {
    String[] old = pattern.split("/", -1);
    String[] more = topic.split("/", -1);
    var joined = new StringJoiner("/");
    int level = 0;
    for (; level < Math.min(old.length, more.length) && !old[level].equals("#"); level++) {
      joined.add(old[level].equals(more[level]) ? old[level] : "+");
    }
    return (level < Math.max(old.length, more.length) ? joined.add("#") : joined).toString();
  }

  /** Returns whether a topic of a name or pattern may have had a message from a time on. */
  boolean mayHave(String pattern, long sinceMillis) {
    return forgottenMillis >= sinceMillis
        || notes.values().stream()
            .anyMatch(
                one -> one.newestMillis >= sinceMillis && Patterns.overlap(one.pattern, pattern));
  }
}
