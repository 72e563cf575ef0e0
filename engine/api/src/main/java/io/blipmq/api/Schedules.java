package io.blipmq.api;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Declares, lists and deletes recurring jobs. Each due time of a {@link Schedule} gives exactly one
 * message, also across restarts and changes of leader. A broker without a journal forgets its
 * schedules when it ends.
 *
 * <p>Every method waits for the broker and throws a {@link BlipException} if it refuses.
 * Thread-safe.
 */
public interface Schedules {
  /**
   * Creates a schedule, or replaces the one of that name. Declaring an equal schedule changes
   * nothing, so every instance of a program can declare its schedules when it starts. A new
   * schedule, and one whose expression or zone has changed, is first due after now.
   *
   * @return whether anything changed
   * @throws BlipException.TopicNotFound if the topic does not exist and may not be created on use
   * @throws BlipException.TooLarge if the message is larger than the broker allows
   * @throws BlipException.QueueFull if there is no memory for it
   */
  boolean declare(Schedule schedule);

  /**
   * Deletes a schedule. Its published messages stay.
   *
   * @return false if there is no schedule of that name
   */
  boolean delete(String name);

  /** Returns the schedule of that name. */
  Optional<ScheduleStatus> find(String name);

  /**
   * Returns a page of schedules, sorted by name. A page also ends at about 1 MiB, so only an empty
   * page is the end of the list.
   *
   * @param after the last name of the page before; empty for the first page
   * @param max the most schedules to return, at least 1
   */
  List<ScheduleStatus> list(String after, int max);

  /** Returns all schedules, sorted by name. */
  default List<ScheduleStatus> list() {
    List<ScheduleStatus> all = new ArrayList<>();
    List<ScheduleStatus> page = list("", Integer.MAX_VALUE);
    while (!page.isEmpty()) {
      all.addAll(page);
      page = list(page.getLast().schedule().name(), Integer.MAX_VALUE);
    }
    return all;
  }
}
