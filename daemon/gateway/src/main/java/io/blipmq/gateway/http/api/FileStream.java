package io.blipmq.gateway.http.api;

import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogSnapshot.StoredFile;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Problem;
import io.blipmq.gateway.http.Releasable;
import io.blipmq.gateway.http.Response;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Optional;

/**
 * Streams a snapshot's file, or a range of it, to a peer. Another thread reads each piece once the
 * socket has accepted the previous one. Used on the connection's event loop.
 */
final class FileStream implements Releasable {
  private static final int PIECE_BYTES = 256 * 1024;

  private final Exchange exchange;
  private final LogSnapshot snapshot;
  private final StoredFile file;
  private long position;
  private long end;
  private boolean waiting;

  private FileStream(Exchange exchange, LogSnapshot snapshot, StoredFile file) {
    this.exchange = exchange;
    this.snapshot = snapshot;
    this.file = file;
    end = file.bytes();
  }

  /** Answers with the file, or the range that is asked for, and the digest of the whole file. */
  static void begin(Exchange exchange, LogSnapshot snapshot, StoredFile file) {
    FileStream stream = new FileStream(exchange, snapshot, file);
    exchange.slowly(() -> snapshot.sha256(file), stream::begin);
  }

  private void begin(byte[] sha256) {
    Optional<ByteRange> range =
        ByteRange.of(exchange.request().header(HttpHeaderNames.RANGE.toString()), file.bytes());
    HttpResponseStatus status = HttpResponseStatus.OK;
    String contentRange = "";
    if (range.isPresent()) {
      if (range.get().isEmpty()) {
        exchange.answer(
            Problem.of(
                    HttpResponseStatus.REQUESTED_RANGE_NOT_SATISFIABLE,
                    file.name() + " has only " + file.bytes() + " bytes")
                .response()
                .with(HttpHeaderNames.CONTENT_RANGE, "bytes */" + file.bytes()));
        return;
      }
      position = range.get().from();
      end = range.get().to();
      status = HttpResponseStatus.PARTIAL_CONTENT;
      contentRange = "bytes " + position + "-" + (end - 1) + "/" + file.bytes();
    }
    Response head =
        Response.empty(status)
            .with(HttpHeaderNames.CONTENT_TYPE, HttpHeaderValues.APPLICATION_OCTET_STREAM)
            .with(HttpHeaderNames.ACCEPT_RANGES, HttpHeaderValues.BYTES)
            .with("repr-digest", "sha-256=:" + Base64.getEncoder().encodeToString(sha256) + ":");
    if (!contentRange.isEmpty()) {
      head.with(HttpHeaderNames.CONTENT_RANGE, contentRange);
    }
    exchange.hold(this);
    exchange.stream(head, end - position);
    if (exchange.request().method().equals(HttpMethod.HEAD)) {
      position = end;
    }
    next();
  }

  private void next() {
    if (position == end) {
      exchange.endStream();
    } else if (exchange.writable()) {
      exchange.slowly(this::read, this::send);
    } else {
      waiting = true;
    }
  }

  private ByteBuffer read() {
    ByteBuffer piece = ByteBuffer.allocate((int) Math.min(PIECE_BYTES, end - position));
    snapshot.read(file, position, piece);
    return piece.flip();
  }

  private void send(ByteBuffer piece) {
    position += piece.remaining();
    exchange.send(Unpooled.wrappedBuffer(piece));
    next();
  }

  @Override
  public void writable() {
    if (waiting) {
      waiting = false;
      next();
    }
  }

  @Override
  public void ended(boolean answered) {}
}
