package io.blipmq.server.config;

/** What happens to a message that has been given up on. */
enum DeadLetterPolicy {
  /** It goes to the subscription's dead-letter topic. */
  TOPIC,
  /** It is discarded and counted. */
  DISCARD
}
