package io.blipmq.gateway.http;

import io.blipmq.api.ErrorCode;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sends requests to the node that leads the cluster. Any thread.
 *
 * @param leader where clients reach it, as host:port; empty if nobody leads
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
    // On the way elsewhere a browser would call the page's origin null, which is refused there.
    return request.headers().contains(HttpHeaderNames.ORIGIN)
        ? response
        : new Response(
                HttpResponseStatus.TEMPORARY_REDIRECT, response.headers(), response.content())
            // Without a scheme, it is that of the request.
            .with(HttpHeaderNames.LOCATION, "//" + address.get() + request.uri());
  }
}
