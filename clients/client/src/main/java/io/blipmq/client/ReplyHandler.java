package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.wire.ServerFrame;

/** Receives the broker's response to one request. Event loop only. */
interface ReplyHandler {
  /** Ignores the response. */
  ReplyHandler NOBODY =
      new ReplyHandler() {
        @Override
        public void succeeded(ServerFrame frame) {}

        @Override
        public void failed(BlipException reason) {}
      };

  /** Called for each frame of a successful response; there is usually one. */
  void succeeded(ServerFrame frame);

  /** Called if the broker refused the request, or the connection ended before the response. */
  void failed(BlipException reason);

  /** Returns whether closing the client waits for this response. */
  default boolean delaysClose() {
    return true;
  }
}
