package io.blipmq.system.requests;

/** The kinds of topic that a request is aimed at. A table writes them like {@code empty-list}. */
enum Target {
  /**
   * A declared topic with messages, one of them retained and one delayed, and the group {@code
   * workers} with a dead letter and a message in flight. A schedule, an API key and a connected
   * MQTT session come with it.
   */
  TOPIC,
  /** A topic that does not exist. */
  MISSING,
  LIST,
  /** A list whose values have all been popped. */
  EMPTY_LIST,
  /** A stream with the group {@code workers}, whose consumer {@code anna} holds one entry. */
  STREAM,
  /** A declared topic without groups, to which a Redis client has added entries. */
  DECLARED_STREAM;

  boolean belongsToRedis() {
    return this == LIST || this == EMPTY_LIST || this == STREAM;
  }
}
