package io.blipmq.core.topic;

import io.blipmq.core.topic.arrival.ArrivalMark;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The arrival numbers at some offsets of a partition. Each <i>landmark</i> is an offset, and the
 * number of the last message before it. Guarded by the partition's lock.
 *
 * <p>Two neighboring landmarks are never further apart than the later one is from the newest,
 * unless they were added that way. So a reader that starts at a landmark skips no more messages
 * than it has missed, and the number of landmarks grows with the logarithm of the partition's size.
 * The two oldest landmarks always stay, because they enclose the last removed message.
 */
final class ArrivalIndex {
  /** Returned for an offset after the newest landmark. */
  static final long UNKNOWN = -1;

  private static final long[] EMPTY = {};

  /** Pairs of an offset and a number, with rising offsets. */
  private long[] landmarks = EMPTY;

  /** Adds a landmark, unless its offset has one. */
  void add(long offset, long arrival) {
    int at = after(offset);
    if (at > 0 && landmarks[at - 2] == offset) {
      return;
    }
    long[] more = Arrays.copyOf(landmarks, landmarks.length + 2);
    System.arraycopy(landmarks, at, more, at + 2, landmarks.length - at);
    more[at] = offset;
    more[at + 1] = arrival;
    landmarks = more;
    thin();
  }

  private void thin() {
    long newest = landmarks[landmarks.length - 2];
    for (int i = landmarks.length - 4; i >= 4; i -= 2) {
      if (landmarks[i + 2] - landmarks[i - 2] <= newest - landmarks[i + 2]) {
        remove(i, i + 2);
      }
    }
  }

  private void remove(int from, int to) {
    long[] fewer = Arrays.copyOf(landmarks, landmarks.length - (to - from));
    System.arraycopy(landmarks, to, fewer, from, landmarks.length - to);
    landmarks = fewer;
  }

  /** Drops the landmarks before an offset, except the last one at or before it. */
  void leave(long offset) {
    int last = after(offset) - 2;
    if (last > 0) {
      remove(0, last);
    }
  }

  /** Returns the place in {@code landmarks} of the first landmark after an offset. */
  private int after(long offset) {
    int at = landmarks.length;
    while (at > 0 && landmarks[at - 2] > offset) {
      at -= 2;
    }
    return at;
  }

  /** Returns a lower bound for the number of the last message before an offset. */
  long atLeast(long offset) {
    int at = after(offset);
    return at == 0 ? 0 : landmarks[at - 1];
  }

  /** Returns an upper bound for the numbers before an offset, or {@link #UNKNOWN}. */
  long atMost(long offset) {
    int at = after(offset - 1);
    return at == landmarks.length ? UNKNOWN : landmarks[at + 1];
  }

  /** Returns the last offset before which a subscriber is known to have finished everything. */
  long finished(ArrivalMark subscriber) {
    int at = landmarks.length;
    while (at > 0 && !subscriber.covers(landmarks[at - 1], landmarks[at - 2] - 1)) {
      at -= 2;
    }
    return at == 0 ? 0 : landmarks[at - 2];
  }

  ArrivalIndex copy() {
    var copy = new ArrivalIndex();
    copy.landmarks = landmarks;
    return copy;
  }

  /** Returns the landmarks in the format of the log's {@code PartitionState}. */
  List<Long> toList() {
    List<Long> list = new ArrayList<>(landmarks.length);
    for (long value : landmarks) {
      list.add(value);
    }
    return list;
  }

  void restore(List<Long> list) {
    landmarks = new long[list.size() / 2 * 2];
    Arrays.setAll(landmarks, list::get);
  }
}
