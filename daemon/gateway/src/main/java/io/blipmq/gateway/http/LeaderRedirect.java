package io.blipmq.gateway.http;

import io.blipmq.api.ErrorCode;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Redirects requests to the cluster's leader. Any thread.
 *
 * @param leader its client address, as host:port; empty if there is no leader
 */
public record LeaderRedirect(Supplier<Optional<String>> leader)
    implements Function<HttpRequest, Response> {
  @Override
  public Response apply(HttpRequest request) {
    Optional<String> address = leader.get();
    if (address.isEmpty()) {
      return new Problem(
              HttpResponseStatus.SERVICE_UNAVAILABLE,
              ErrorCode.NOT_LEADER,
              "the cluster has no leader at the moment; try again")
          .response();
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
}
