package io.blipmq.core.search;

/** Something that a caller asks for, and may wait for. Immutable. */
public sealed interface Lookup {
  String topic();

  /**
   * The end of a job.
   *
   * @param group empty for the slowest group
   */
  record OfJob(String topic, String id, String group) implements Lookup {}

  /**
   * The newest message with a key.
   *
   * @param filter a filter that the message must pass; empty for none
   * @param from the lowest offset that counts
   */
  record OfKey(String topic, String key, String filter, long from) implements Lookup {}
}
