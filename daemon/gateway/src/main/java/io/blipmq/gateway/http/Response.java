package io.blipmq.gateway.http;

import io.blipmq.wire.JsonWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A complete response.
 *
 * @param content an unpooled buffer, so that an undeliverable response needs no release
 * @param problem the reason for a refusal, for the log; empty otherwise
 */
public record Response(
    HttpResponseStatus status, HttpHeaders headers, ByteBuf content, Optional<Problem> problem) {
  public static final String JSON = "application/json";

  public Response(HttpResponseStatus status, HttpHeaders headers, ByteBuf content) {
    this(status, headers, content, Optional.empty());
  }

  public static Response empty(HttpResponseStatus status) {
    return new Response(status, new DefaultHttpHeaders(), Unpooled.EMPTY_BUFFER);
  }

  public static Response json(HttpResponseStatus status, ByteBuf content) {
    return of(status, JSON, content);
  }

  /** Returns a JSON response with status 200. */
  public static Response json(Consumer<JsonWriter> content) {
    return json(HttpResponseStatus.OK, Json.bytes(content));
  }

  public static Response of(HttpResponseStatus status, String contentType, ByteBuf content) {
    Response response = new Response(status, new DefaultHttpHeaders(), content);
    return response.with(HttpHeaderNames.CONTENT_TYPE, contentType);
  }

  public static Response text(int status, String contentType, String text) {
    return of(
        HttpResponseStatus.valueOf(status),
        contentType,
        Unpooled.copiedBuffer(text, StandardCharsets.UTF_8));
  }

  /** Returns a redirect. */
  public static Response moved(String location) {
    return empty(HttpResponseStatus.FOUND).with(HttpHeaderNames.LOCATION, location);
  }

  /** Returns the response with an additional header. */
  public Response with(CharSequence name, CharSequence value) {
    headers.set(name, value);
    return this;
  }
}
