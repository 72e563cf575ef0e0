package io.blipmq.client;

/** Receives the unexpected failures of the client's own code. Event loop only. */
interface FailureListener {
  /** A task or a handler has failed, and the session may be able to recover. */
  void failed(Throwable cause);

  /** The session cannot recover from a failure. */
  void broken(Throwable cause);
}
