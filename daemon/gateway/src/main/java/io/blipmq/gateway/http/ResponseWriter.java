package io.blipmq.gateway.http;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.LingeringClose;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.List;
import java.util.Map;

/** Writes the responses of one connection. Used on its event loop. */
final class ResponseWriter {
  private static final byte[] NOTHING = {};
  private static final byte[] LINE_END = {'\r', '\n'};

  private final ChannelHandlerContext ctx;
  private final ChannelHandlerContext encoder;
  private final HttpContext httpContext;
  private final RequestTimer timer;
  private final ClientConnection connection;
  private final BufferMemory.Buffer unread;
  private HttpHeaders request = new DefaultHttpHeaders();
  private boolean head;
  private boolean last;
  private boolean streaming;

  /** False for HTTP/1.0, which has no chunks and ends a response by closing the connection. */
  private boolean chunks;

  ResponseWriter(ChannelHandlerContext ctx, HttpContext httpContext, RequestTimer timer) {
    this.ctx = ctx;
    this.encoder = ctx.pipeline().context(HttpResponseEncoder.class);
    this.httpContext = httpContext;
    this.timer = timer;
    this.connection = ClientConnection.of(ctx.channel());
    this.unread = httpContext.services().buffers().written(ctx.channel());
  }

  /** Sets the request that the next response answers. */
  void begin(HttpRequest begun) {
    request = begun.headers();
    streaming = false;
    head = begun.method().equals(HttpMethod.HEAD);
    chunks = begun.protocolVersion().isKeepAliveDefault();
    last = !begun.decoderResult().isSuccess() || !HttpUtil.isKeepAlive(begun) || !chunks;
  }

  /** Makes the next response the connection's last. */
  void last() {
    last = true;
  }

  boolean isLast() {
    return last;
  }

  /** Writes 100 Continue. */
  void goOn() {
    var ignored =
        ctx.writeAndFlush(
            new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER));
  }

  /** Writes a complete response. For HEAD, omits the body but keeps its length. */
  ChannelFuture answer(Response response) {
    int length = response.content().readableBytes();
    DefaultFullHttpResponse full =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            response.status(),
            head ? Unpooled.EMPTY_BUFFER : exact(response.content()));
    full.headers().set(response.headers());
    if (response.status().code() != HttpResponseStatus.NO_CONTENT.code()) {
      full.headers().set(HttpHeaderNames.CONTENT_LENGTH, length);
    }
    finish(full);
    countSent(length);
    return writeLast(full);
  }

  /** Copies content out of an oversized array, so that its counted size is its real size. */
  private ByteBuf exact(ByteBuf content) {
    int bytes = content.readableBytes();
    return bytes == 0
        ? content
        : ctx.alloc().ioBuffer(bytes).writeBytes(content, content.readerIndex(), bytes);
  }

  private void countSent(int bytes) {
    httpContext.services().stats().countFlush(bytes);
    connection.countSent(bytes);
  }

  private ChannelFuture write(HttpObject part) {
    ChannelFuture written = ctx.writeAndFlush(part);
    unread.changed();
    return written;
  }

  private void finish(HttpResponse response) {
    last |= httpContext.services().goingDown().get();
    last |= !HttpUtil.isKeepAlive(response);
    if (!response.headers().contains(HttpHeaderNames.CACHE_CONTROL)) {
      response.headers().set(HttpHeaderNames.CACHE_CONTROL, HttpHeaderValues.NO_STORE);
    }
    response.headers().set("x-content-type-options", "nosniff");
    httpContext.cors().mark(request, response.headers());
    if (last) {
      response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    }
  }

  /** Writes the head of a response that lasts until the connection ends. */
  void stream(String contentType, Map<String, String> headers) {
    last = true;
    HttpResponse begun = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
    begun.headers().set(HttpHeaderNames.CONTENT_TYPE, contentType);
    headers.forEach(begun.headers()::set);
    // Without this, nginx holds events back until its buffer is full.
    begun.headers().set("x-accel-buffering", "no");
    HttpUtil.setTransferEncodingChunked(begun, chunks);
    stream(begun);
  }

  /** Writes the head of a streamed response of a known length. */
  void stream(Response response, long bytes) {
    HttpResponse begun = new DefaultHttpResponse(HttpVersion.HTTP_1_1, response.status());
    begun.headers().set(response.headers()).set(HttpHeaderNames.CONTENT_LENGTH, bytes);
    stream(begun);
  }

  private void stream(HttpResponse begun) {
    streaming = true;
    finish(begun);
    var ignored = write(begun);
  }

  /** Writes a part of a streamed response. */
  void send(ByteBuf part) {
    countSent(part.readableBytes());
    var ignored = write(new DefaultHttpContent(exact(part)));
    timeIfUnread();
  }

  /**
   * Writes arrays, not all empty, as one part of a response that lasts until the connection ends.
   * It bypasses the encoder, which would make three buffers of each chunk.
   */
  void send(List<byte[]> pieces) {
    int bytes = 0;
    for (byte[] piece : pieces) {
      bytes += piece.length;
    }
    byte[] before = chunks ? (Integer.toHexString(bytes) + "\r\n").getBytes(US_ASCII) : NOTHING;
    byte[] after = chunks ? LINE_END : NOTHING;
    ByteBuf part = ctx.alloc().ioBuffer(before.length + bytes + after.length).writeBytes(before);
    pieces.forEach(part::writeBytes);
    countSent(bytes);
    var ignored = encoder.writeAndFlush(part.writeBytes(after));
    unread.changed();
    timeIfUnread();
  }

  private void timeIfUnread() {
    if (!ctx.channel().isWritable()) {
      timer.sending(httpContext.config().requestTimeout().toMillis());
    }
  }

  /** Called when the socket is writable again. */
  void writable() {
    if (streaming) {
      timer.off();
    }
  }

  ChannelFuture endStream() {
    streaming = false;
    return writeLast(LastHttpContent.EMPTY_LAST_CONTENT);
  }

  /** Writes the end of a response. The peer must keep reading until it has all of it. */
  private ChannelFuture writeLast(HttpObject part) {
    ChannelFuture written = write(part);
    timer.sending(httpContext.config().requestTimeout().toMillis());
    return written;
  }

  /** Closes the connection after the last response. */
  void close() {
    LingeringClose.begin(ctx);
  }
}
