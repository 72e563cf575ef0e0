package io.blipmq.gateway.mqtt;

import io.blipmq.core.runtime.Timeout;
import io.blipmq.gateway.connection.Mailbox;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How many messages a connection may leave unacknowledged. Used on the connection's event loop.
 *
 * <p>A link that breaks before a whole window has crossed it would carry the same PUBLISH packets
 * on every connection, and never a PUBREL. So a session that resumes with unfinished exchanges gets
 * a <i>slow start</i>: a small window, which grows by one with each finished exchange. It opens
 * fully after a second, because the client may be collecting a batch.
 */
final class SendWindow {
  /** Caps the client's receive maximum. */
  private static final int MAX_SIZE = 1_000;

  private static final int SLOW_START_SIZE = 20;
  private static final Duration SLOW_START = Duration.ofSeconds(1);

  private final Peer peer;
  private final int fullSize;
  private int size;
  private @Nullable Timeout timer;

  SendWindow(Peer peer) {
    this.peer = peer;
    this.fullSize = Math.min(MAX_SIZE, peer.terms().receiveMaximum());
    this.size = fullSize;
  }

  int size() {
    return size;
  }

  /** Shrinks the window, and runs {@code opened} when the slow start is over. */
  void startSlowly(Runnable opened) {
    if (fullSize <= SLOW_START_SIZE) {
      return;
    }
    size = SLOW_START_SIZE;
    Mailbox.Letter open =
        new Mailbox.Letter() {
          @Override
          protected void read() {
            size = fullSize;
            opened.run();
          }
        };
    timer =
        new Timeout() {
          @Override
          protected void fire() {
            peer.mailbox().post(open);
          }
        };
    peer.services().broker().schedule(timer, SLOW_START);
  }

  /** Notes that an exchange has finished. */
  void grow() {
    size = Math.min(fullSize, size + 1);
  }

  /** Stops the timer, because the connection has ended. */
  void closed() {
    if (timer != null) {
      peer.services().broker().cancel(timer);
    }
  }
}
