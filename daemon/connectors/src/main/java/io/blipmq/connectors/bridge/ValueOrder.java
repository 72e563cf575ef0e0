package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.internal.RetainedSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an old retained value from replacing the current one, in one direction of a bridge. Any
 * thread.
 *
 * <p>A group reads a topic's partitions in any order, and creation times come from many clocks. So
 * when a value follows one of another partition, the source is asked for the current value. If that
 * has passed already, the other crosses as an ordinary message.
 */
final class ValueOrder {
  /** The topics that have been quiet the longest are forgotten. */
  private static final int MAX_TOPICS = 4_096;

  private record Value(int partition, long digest) {}

  @GuardedBy("this")
  private final SequencedMap<String, Value> passed = new LinkedHashMap<>();

  /** Returns messages of one topic as they must cross. Asks their source at most once. */
  List<Incoming> revise(BlipMQ source, List<Incoming> messages) {
    List<Incoming> revised = new ArrayList<>(messages);
    Long current = null;
    for (int i = 0; i < revised.size(); i++) {
      Incoming one = revised.get(i);
      if (one.isRetained() && one.id() instanceof Incoming.Place place) {
        Value value = new Value(place.partition(), RetainedDigests.of(one.message()));
        Value last = lastPassed(one.topic());
        if (last != null && last.partition != value.partition && last.digest != value.digest) {
          current = current == null ? currentDigest(source, one.topic()) : current;
          if (current == last.digest) {
            revised.set(i, ordinary(one));
            value = last;
          }
        }
        pass(one.topic(), value);
      }
    }
    return revised;
  }

  private synchronized @Nullable Value lastPassed(String topic) {
    return passed.get(topic);
  }

  private synchronized void pass(String topic, Value value) {
    passed.putLast(topic, value);
    if (passed.size() > MAX_TOPICS) {
      passed.pollFirstEntry();
    }
  }

  private static long currentDigest(BlipMQ source, String topic) {
    if (!(source.admin() instanceof RetainedSource<?> values)) {
      return RetainedDigests.UNKNOWN;
    }
    try {
      var page = values.retained(topic, "", 1);
      return RetainedDigests.of(page.isEmpty() ? null : (Message) page.getFirst().getValue());
    } catch (BlipException.NotPermitted e) {
      return RetainedDigests.UNKNOWN;
    }
  }

  private static Incoming ordinary(Incoming one) {
    Message message = one.message();
    return one.with(
        message.toBuilder().headers(message.headers().without(BrokerTables.WAS_RETAINED)).build(),
        one.settled(),
        one.refused());
  }
}
