package io.blipmq.core.search;

import io.blipmq.api.BlipException;
import io.blipmq.api.JobStatus;
import io.blipmq.api.Message;

/** The answer to a {@link Lookup}. Immutable. */
public sealed interface LookupResult {
  /** A job's status. */
  record Status(String id, JobStatus status) implements LookupResult {}

  /** The newest message with the key. */
  record Found(String topic, int partition, long offset, Message message) implements LookupResult {}

  /** The lookup is malformed, or the caller may not make it. */
  record Refused(BlipException reason) implements LookupResult {}
}
