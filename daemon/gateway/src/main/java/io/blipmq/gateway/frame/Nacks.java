package io.blipmq.gateway.frame;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.ServerFrameEncoder;

/** Writes NACK frames, which are the same in both versions. Stateless. */
final class Nacks {
  static final int INVALID = 400;
  static final int UNAUTHENTICATED = 401;
  static final int NOT_FOUND = 404;
  static final int TOO_LARGE = 413;
  static final int UNSUPPORTED_VERSION = 426;
  static final int STORAGE_FAILED = 500;

  private Nacks() {}

  static void write(OutboundBuffer outbound, long correlationId, int code, String text) {
    outbound.connection().refused(Cause.of(ErrorCode.of(code)), text);
    encode(outbound, correlationId, code, text);
  }

  /** Writes the NACK for a refusal that has already been logged and counted. */
  static void encode(OutboundBuffer outbound, long correlationId, int code, String text) {
    ServerFrameEncoder.encode(outbound.buffer(), correlationId, new ServerFrame.Nack(code, text));
  }

  static void write(OutboundBuffer outbound, long correlationId, BlipException reason) {
    write(outbound, correlationId, reason.code().number(), String.valueOf(reason.getMessage()));
  }
}
