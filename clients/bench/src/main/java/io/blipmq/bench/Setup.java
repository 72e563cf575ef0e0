package io.blipmq.bench;

import java.util.Optional;

/**
 * The parameters of a run that only the project's own benchmarks set. The command line uses {@link
 * #DEFAULT}.
 *
 * @param transport how messages travel; unless it is TCP, the target's scheme is ignored
 * @param maxLag at QoS 1, the maximum number of a publisher's messages that some subscriber has not
 *     received; 0 for no limit
 * @param broker the broker's process; if empty, it is the process that listens on the target's port
 */
public record Setup(Transport transport, int maxLag, Optional<ProcessHandle> broker) {
  static final Setup DEFAULT = new Setup(Transport.TCP, 0, Optional.empty());

  /** How messages travel. All but TCP support only QoS 0. */
  public enum Transport {
    /** The protocol of the target's scheme. */
    TCP,

    /** MQTT over WebSocket, for publishers and subscribers. */
    WEBSOCKET,

    /** Server-sent events to subscribe, and JSON lines over a WebSocket to publish. */
    EVENT_STREAM,

    /** Server-sent events to subscribe, and one POST for each message to publish. */
    POSTED_EVENT_STREAM
  }
}
