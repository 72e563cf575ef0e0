package io.blipmq.system.requests;

import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * What an administrator sees of a {@link Fixture}. It contains no names or times, so the states of
 * two fixtures can be compared.
 *
 * @param type the Redis type, if the fixture belongs to Redis
 * @param stamped whether the broker sets the timestamps
 * @param messages the counts of the topic's messages
 * @param groups by name; a subscription without a group is named {@code #} and its number
 * @param administration the topic's settings, and the schedule, key and session
 */
record State(
    boolean exists,
    String type,
    boolean stamped,
    Messages messages,
    Map<String, Group> groups,
    String administration) {

  /** The group that a push creates, together with its list. */
  private static final String LIST_GROUP = "redis";

  /**
   * Counts messages.
   *
   * @param stored those that a new reader gets; not counted for a list, where pops remove them
   * @param moved the length of the key {@code ${other}}
   */
  record Messages(
      long published, long stored, long moved, int delayed, long deadLetters, String retained) {}

  record Group(long lag, long inFlight, boolean paused, String settings) {}

  /** Returns what has happened between this state and a later one. */
  Set<Effect> effectsUntil(State later) {
    Set<Effect> effects = EnumSet.noneOf(Effect.class);
    if (!type.equals(later.type) && !later.type.equals("+none")) {
      return EnumSet.of(Effect.RETYPES);
    }
    if (exists && !later.exists) {
      return EnumSet.of(Effect.DESTROYS);
    }
    Messages now = later.messages;
    long added = now.published - messages.published;
    if (!exists && later.exists) {
      effects.add(Effect.CREATES);
    } else if (!administration.equals(later.administration)) {
      effects.add(Effect.ADMINISTERS);
    }
    if (stamped != later.stamped) {
      effects.add(Effect.STAMPS);
    }
    if (added > 0
        || now.moved > messages.moved
        || now.delayed > messages.delayed
        || !now.retained.equals(messages.retained)) {
      effects.add(Effect.ADDS);
    }
    if ((exists && now.stored < messages.stored)
        || now.delayed < messages.delayed
        || now.deadLetters < messages.deadLetters
        || groups.keySet().stream()
            .anyMatch(it -> !it.isEmpty() && !later.groups.containsKey(it))) {
      effects.add(Effect.DESTROYS);
    }
    later.groups.forEach((name, group) -> compare(name, group, added, effects));
    return effects;
  }

  /** Returns this state with the deliveries returned that an earlier state does not have. */
  State withoutDeliveriesSince(State earlier) {
    Map<String, Group> returned = new TreeMap<>();
    groups.forEach((name, group) -> {
      Group before = earlier.groups.get(name);
      long inFlight = before == null ? 0 : Math.min(before.inFlight, group.inFlight);
      returned.put(name, new Group(group.lag, inFlight, group.paused, group.settings));
    });
    return new State(exists, type, stamped, messages, returned, administration);
  }

  private void compare(String name, Group now, long added, Set<Effect> effects) {
    Group before = groups.get(name);
    if (before == null) {
      if (!name.equals(LIST_GROUP) || now.inFlight > 0 || added == 0) {
        effects.add(name.startsWith("#") ? Effect.FOLLOWS : Effect.CONSUMES);
      }
      return;
    }
    if (now.paused != before.paused) {
      effects.add(Effect.ADMINISTERS);
    }
    if (now.lag != before.lag + added
        || now.inFlight != before.inFlight
        || !now.settings.equals(before.settings)) {
      effects.add(Effect.CONSUMES);
    }
  }
}
