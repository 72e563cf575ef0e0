package io.blipmq.gateway.http;

import io.blipmq.api.ErrorCode;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Redirects requests to the cluster's leader. Any thread.
 *
 * @param leader its client address, as host:port; empty if there is no leader
 * @param elected whether this node is the leader. Requests then arrive here while its broker starts
 *     or stops, and over connections from before the election
 */
public record LeaderRedirect(Supplier<Optional<String>> leader, BooleanSupplier elected)
    implements Function<HttpRequest, Response> {
  /** The header Refresh would not do: it does not reload an address that has a fragment. */
  private static final String WAITING_PAGE =
      """
      <!doctype html>
      <html lang="en">
      <title>BlipMQ</title>
      <p>The cluster is changing its leader. This page reloads by itself.</p>
      <script>setTimeout(() => location.reload(), 1000)</script>
      """;

  @Override
  public Response apply(HttpRequest request) {
    Optional<String> address = leader.get();
    if (address.isEmpty()) {
      return unavailable(request, "the cluster has no leader at the moment; try again");
    }
    if (elected.getAsBoolean()) {
      // Only a new connection can reach this node's broker.
      return unavailable(request, "the cluster is changing its leader; try again")
          .with(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    }
    Response response =
        Problem.of(ErrorCode.NOT_LEADER, "the node at " + address.get() + " leads the cluster")
            .response();
    // After a cross-origin redirect a browser sends the origin null, which the leader would refuse.
    return request.headers().contains(HttpHeaderNames.ORIGIN)
        ? response
        : new Response(
                HttpResponseStatus.TEMPORARY_REDIRECT, response.headers(), response.content())
            // A location without a scheme keeps the request's scheme.
            .with(HttpHeaderNames.LOCATION, "//" + address.get() + request.uri());
  }

  private static Response unavailable(HttpRequest request, String detail) {
    if (!request.uri().startsWith("/api/")
        && request.headers().get(HttpHeaderNames.ACCEPT, "").startsWith("text/html")) {
      return Response.text(503, "text/html; charset=utf-8", WAITING_PAGE);
    }
    return new Problem(HttpResponseStatus.SERVICE_UNAVAILABLE, ErrorCode.NOT_LEADER, detail)
        .response();
  }
}
