package io.blipmq.gateway.http;

import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import java.util.Map;
import java.util.Optional;

/** A complete request. Immutable. */
public final class Request {
  private final HttpRequest head;
  private final RequestTarget requestTarget;
  private final Map<String, String> parameters;
  private final byte[] body;

  /**
   * Creates a request.
   *
   * @param parameters the decoded values of the variables in the route's template
   * @param body not copied; the endpoint owns it
   */
  Request(
      HttpRequest head, RequestTarget requestTarget, Map<String, String> parameters, byte[] body) {
    this.head = head;
    this.requestTarget = requestTarget;
    this.parameters = parameters;
    this.body = body;
  }

  public HttpMethod method() {
    return head.method();
  }

  /** Returns the value of a variable in the route's template. */
  public String path(String name) {
    String value = parameters.get(name);
    if (value == null) {
      throw new IllegalArgumentException("the route has no {" + name + "}");
    }
    return value;
  }

  public Query query() {
    return requestTarget.query();
  }

  public HttpHeaders headers() {
    return head.headers();
  }

  /**
   * Returns a header's value, decoded as UTF-8.
   *
   * @throws io.blipmq.api.BlipException.InvalidRequest if it is not UTF-8
   */
  public Optional<String> header(String name) {
    return Optional.ofNullable(head.headers().get(name))
        .map(value -> Percent.headerText(name, value));
  }

  /** Returns the cookie of the console login that identifies the sender, if one does. */
  Optional<String> login() {
    return LoginCookie.used(head, query());
  }

  /** The whole body; not a copy. */
  public byte[] body() {
    return body;
  }
}
