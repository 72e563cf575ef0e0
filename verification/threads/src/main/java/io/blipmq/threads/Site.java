package io.blipmq.threads;

import io.blipmq.api.BlipMQ;

/** A broker, as an embedded and as a remote application sees it. */
interface Site extends AutoCloseable {
  BlipMQ embedded();

  BlipMQ remote();

  /** Ends the remote client's connection. It reconnects by itself. */
  void cut();

  @Override
  void close();
}
