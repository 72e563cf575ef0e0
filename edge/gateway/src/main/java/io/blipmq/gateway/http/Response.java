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
 * A whole answer.
 *
 * @param content not pooled: an answer that nobody gets any more is simply forgotten
 * @param problem why the request is refused, for the operator; empty if it is not
 */
public record Response(
    HttpResponseStatus status, HttpHeaders headers, ByteBuf content, Optional<Problem> problem) {
  public static final String JSON = "application/json";

  public Response(HttpResponseStatus status, HttpHeaders headers, ByteBuf content) {
    this(status, headers, content, Optional.empty());
  }

  /** An answer without a body. */
  public static Response empty(HttpResponseStatus status) {
    return new Response(status, new DefaultHttpHeaders(), Unpooled.EMPTY_BUFFER);
  }

  /** A JSON document. */
  public static Response json(HttpResponseStatus status, ByteBuf content) {
    return of(status, JSON, content);
  }

  /** A JSON document that says that it was done, or what is there. */
  public static Response json(Consumer<JsonWriter> content) {
    return json(HttpResponseStatus.OK, Json.bytes(content));
  }

  /** A body of any type. */
  public static Response of(HttpResponseStatus status, String contentType, ByteBuf content) {
    Response response = new Response(status, new DefaultHttpHeaders(), content);
    return response.with(HttpHeaderNames.CONTENT_TYPE, contentType);
  }

  /** A text. */
  public static Response text(int status, String contentType, String text) {
    return of(
        HttpResponseStatus.valueOf(status),
        contentType,
        Unpooled.copiedBuffer(text, StandardCharsets.UTF_8));
  }

  /** Sends a browser elsewhere. */
  public static Response moved(String location) {
    return empty(HttpResponseStatus.FOUND).with(HttpHeaderNames.LOCATION, location);
  }

  /** The same answer with a header more. */
  public Response with(CharSequence name, CharSequence value) {
    headers.set(name, value);
    return this;
  }
}
