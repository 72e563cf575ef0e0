package io.blipmq.benchmarks;

import java.io.IOException;

/** A log under test. It stores records of one size, and confirms each once it is durable. */
interface Log extends AutoCloseable {
  /** Stores a record. The confirmation may come within the call or later, on any thread. */
  void append(Runnable confirmed) throws Exception;

  /** Whether confirmations come within the call; each record in flight then needs a thread. */
  boolean answersWithinTheCall();

  @Override
  void close() throws IOException;
}
