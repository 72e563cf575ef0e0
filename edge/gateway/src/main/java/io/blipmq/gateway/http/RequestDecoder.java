package io.blipmq.gateway.http;

import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpRequestDecoder;

/** Decodes one thing for each call, and says what it still has. On the connection's event loop. */
final class RequestDecoder extends HttpRequestDecoder {
  /** An MQTT client identifier has up to 1,024 characters, each written with up to nine here. */
  private static final int MAX_LINE = 16 * 1024;

  private static final int MAX_HEADERS = 16 * 1024;

  RequestDecoder() {
    super(new HttpDecoderConfig().setMaxInitialLineLength(MAX_LINE).setMaxHeaderSize(MAX_HEADERS));
    setSingleDecode(true);
  }

  /** Bytes that it has not looked at yet, or of a line of which more is to come. */
  int unreadBytes() {
    return actualReadableBytes();
  }
}
