package io.blipmq.stress;

import io.blipmq.api.Message;
import java.util.concurrent.CompletableFuture;

/** A broker at one end of a bridge, with a reader that reports what arrives there. */
interface BridgeEnd extends AutoCloseable {
  /** The topics that the bridge carries, in both directions. */
  String TOPICS = "load/#";

  /** Returns the address that a bridge connects to, once the broker has started. */
  String url();

  /** Starts the broker and its reader. */
  void start();

  /** Publishes at QoS 1; completes normally only if the broker confirms. Any thread. */
  CompletableFuture<?> publish(String topic, Message message);

  /** Kills the broker with SIGKILL. */
  void kill();

  @Override
  void close();
}
