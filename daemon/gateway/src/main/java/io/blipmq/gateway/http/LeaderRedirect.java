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
  @Override
  public Response apply(HttpRequest request) {
    Optional<String> address = leader.get();
    if (address.isEmpty()) {
      return unavailable("the cluster has no leader at the moment; try again");
    }
    if (!elected.getAsBoolean()) {
      return redirect(request, address.get());
    }
    // A browser repeats no request after a 503, and would show the error in place of the page.
    boolean wantsPage = request.headers().get(HttpHeaderNames.ACCEPT, "").startsWith("text/html");
    Response response =
        wantsPage
            ? redirect(request, address.get())
            : unavailable("the cluster is changing its leader; try again");
    // Only a new connection can reach this node's broker.
    return response.with(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
  }

  private static Response redirect(HttpRequest request, String address) {
    Response response =
        Problem.of(ErrorCode.NOT_LEADER, "the node at " + address + " leads the cluster")
            .response();
    // After a cross-origin redirect a browser sends the origin null, which the leader would refuse.
    return request.headers().contains(HttpHeaderNames.ORIGIN)
        ? response
        : new Response(
                HttpResponseStatus.TEMPORARY_REDIRECT, response.headers(), response.content())
            // A location without a scheme keeps the request's scheme.
            .with(HttpHeaderNames.LOCATION, "//" + address + request.uri());
  }

  private static Response unavailable(String detail) {
    return new Problem(HttpResponseStatus.SERVICE_UNAVAILABLE, ErrorCode.NOT_LEADER, detail)
        .response();
  }
}
