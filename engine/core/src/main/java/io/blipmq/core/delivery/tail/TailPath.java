package io.blipmq.core.delivery.tail;

/** The changes between a tail and cursors, which a simulation must all reach. */
public enum TailPath {
  DELIVERED_FROM_TAIL,
  DELIVERED_LIGHT,
  ENDED_LIGHT,
  TOOK_CURSOR,
  RETURNED_CURSOR,
  PARKED,
  UNPARKED,
  WINDOW_TO_CURSOR,
  OVERTOOK_IN_TAIL,
  FINISHED_WITHOUT_CURSOR
}
