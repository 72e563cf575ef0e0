package io.blipmq.core.delivery;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;

/**
 * Checks that each entry of a subscription is in exactly the collections of its {@link EntryState}.
 * It visits every entry and changes nothing, so a simulation can run it after each step.
 */
final class EntryInvariants {
  enum Place {
    DELIVERED,
    UNDELIVERED,
    POSITIONS,
    TIMER,
    HELD,
    RETURNED,
    LANE_PENDING,
    LANE_IN_FLIGHT,
    LANE_WAITS,
    AHEAD,
    DEADLINES,
    SUSPECTS
  }

  private final IdentityHashMap<UnackedMessage, List<Place>> found = new IdentityHashMap<>();

  /** Throws {@link AssertionError} for a misplaced entry. */
  void check(Subscription subscription) {
    for (Cursor cursor : subscription.cursors.awake.all()) {
      UnackedMessages taken = cursor.taken();
      taken.unsettled.stream().forEach(entry -> note(entry, Place.DELIVERED));
      taken.undelivered.stream().forEach(entry -> note(entry, Place.UNDELIVERED));
      taken.held.forEach(entry -> note(entry, Place.HELD));
      taken.returned.stream()
          .filter(entry -> entry.state != EntryState.SETTLED)
          .forEach(entry -> note(entry, Place.RETURNED));
      taken.lanes.forEach(this::note);
      cursor.outOfTurn().between(0, Long.MAX_VALUE).forEach(entry -> note(entry, Place.AHEAD));
    }
    for (ConsumerState consumer : subscription.consumers.all()) {
      for (UnackedMessage entry : consumer.inFlight.entries()) {
        require(entry.consumer == consumer, entry, "with another consumer");
        note(entry, Place.DEADLINES);
      }
    }
    subscription.suspects.waiting.forEach(entry -> note(entry, Place.SUSPECTS));
    found.forEach((entry, places) -> {
      if (entry.cursor.taken().isDeferred(entry.offset)) {
        places.add(Place.POSITIONS);
      }
      if (subscription.services().timers().isScheduled(entry)) {
        places.add(Place.TIMER);
      }
      places.sort(null);
      require(places.equals(expected(entry)), entry, "in " + places);
    });
  }

  private void note(UnackedMessage entry, Place place) {
    found.computeIfAbsent(entry, ignored -> new ArrayList<>()).add(place);
  }

  private static List<Place> expected(UnackedMessage entry) {
    boolean keyed = entry.cursor.taken().laneKey(entry.offset, entry.message) != null;
    List<Place> places = new ArrayList<>();
    places.add(entry.delivered ? Place.DELIVERED : Place.UNDELIVERED);
    switch (entry.state) {
      case HELD -> places.add(Place.HELD);
      case PENDING -> places.add(keyed ? Place.LANE_PENDING : Place.RETURNED);
      case IN_FLIGHT -> places.add(Place.DEADLINES);
      case BACKOFF -> places.add(Place.TIMER);
      case SET_ASIDE -> places.add(Place.SUSPECTS);
      case AHEAD, DEAD -> {}
      case UNQUEUED, IN_RUN, RETURNED, DEFERRED, SETTLED -> require(false, entry, "still in use");
    }
    if (keyed && (entry.state == EntryState.IN_FLIGHT || entry.state.blocksKey())) {
      places.add(entry.state.blocksKey() ? Place.LANE_WAITS : Place.LANE_IN_FLIGHT);
    }
    if (entry.state == EntryState.AHEAD || entry.offset >= entry.cursor.position()) {
      places.add(Place.AHEAD);
    }
    places.sort(null);
    return places;
  }

  private static void require(boolean holds, UnackedMessage entry, String but) {
    if (!holds) {
      throw new AssertionError(
          "offset %d of %s in %s is %s, but %s"
              .formatted(
                  entry.offset,
                  entry.cursor.topic(),
                  entry.cursor.subscription.name(),
                  entry.state,
                  but));
    }
  }
}
