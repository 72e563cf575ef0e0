package io.blipmq.system.requests;

/** What a request can do to a {@link Fixture}. A table writes these names in lower case. */
enum Effect {
  /** Creates the topic. */
  CREATES,
  /** Adds a message to a topic, or changes its retained message. */
  ADDS,
  /** Subscribes without a group. */
  FOLLOWS,
  /** Creates, configures or moves a group, or takes or settles its messages. */
  CONSUMES,
  /** Removes the topic, a group, stored or delayed messages, or dead letters. */
  DESTROYS,
  /** Turns a Redis list into a stream, or the reverse. */
  RETYPES,
  /** Changes the topic's settings, a schedule, a key or another's session, or pauses a group. */
  ADMINISTERS,
  /** Makes the broker set the topic's timestamps, as the first use of a stream does. */
  STAMPS,
  /** Answers with the payload, key or a header of a stored message. */
  SHOWS,
  /** Answers with the key or a header of a delayed message, which a manager needs to cancel it. */
  IDENTIFIES,
  /** Answers with the name of a topic that the request did not name. */
  NAMES,
  /** Answers with an API key of the configuration. */
  LEAKS
}
