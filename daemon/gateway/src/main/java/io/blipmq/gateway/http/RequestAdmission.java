package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.auth.Token;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The decision about a request, made from its head alone, so that no body is read before the sender
 * and the route are known.
 */
sealed interface RequestAdmission {
  /** The request gets this response without reaching an endpoint. */
  record Answered(Response response) implements RequestAdmission {}

  /** The request's JWT waits for its signing key. If it is valid, the request is decided anew. */
  record Waiting(CompletableFuture<Principal> login) implements RequestAdmission {
    RequestAdmission outcome(HttpRequest head, HttpContext httpContext, LastToken lastToken) {
      try {
        var ignored = ApiKey.now(login);
      } catch (BlipException e) {
        return new Answered(Problem.of(e).response());
      }
      return of(head, httpContext, lastToken);
    }
  }

  /** The request upgrades the connection to another protocol. */
  record Upgraded(RequestTarget target) implements RequestAdmission {}

  /** The request goes to an endpoint once its body has arrived. */
  record Admitted(
      RequestTarget target, Routes.Route route, Map<String, String> parameters, Principal principal)
      implements RequestAdmission {
    Request request(HttpRequest head, byte[] body) {
      return new Request(head, target, parameters, body);
    }
  }

  static RequestAdmission of(HttpRequest head, HttpContext httpContext, LastToken lastToken) {
    if (!head.decoderResult().isSuccess()) {
      return new Answered(unreadable(head.decoderResult().cause()).response());
    }
    try {
      return admit(head, httpContext, lastToken);
    } catch (BlipException e) {
      return new Answered(Problem.of(e).response());
    }
  }

  private static RequestAdmission admit(
      HttpRequest head, HttpContext httpContext, LastToken lastToken) {
    checkHost(head, httpContext);
    boolean upgrade = httpContext.upgrade().isWanted(head);
    if (!httpContext
        .cors()
        .permits(head, upgrade && httpContext.services().authenticator().required())) {
      throw new BlipException.NotPermitted(
          "web pages of "
              + head.headers().get(HttpHeaderNames.ORIGIN, "other sites")
              + " may not use this server; add their origin to http.allowed_origins");
    }
    boolean asks = head.method().equals(HttpMethod.OPTIONS);
    if (asks && head.uri().equals("*")) {
      return new Answered(Response.empty(HttpResponseStatus.NO_CONTENT));
    }
    RequestTarget requestTarget = RequestTarget.parse(head.uri());
    if (upgrade) {
      // The upgrade itself decides whether a key counts, but it cannot wait.
      GatewayServices services = httpContext.services();
      return ApiKey.of(head, requestTarget.query())
          .filter(services::isJwt)
          .map(services.authenticator().jwts()::verify)
          .filter(login -> !login.isDone())
          .<RequestAdmission>map(Waiting::new)
          .orElseGet(() -> new Upgraded(requestTarget));
    }
    List<String> path = httpContext.routes().joinTopic(head.method(), requestTarget.segments());
    Optional<Routes.Match> match =
        asks ? Optional.empty() : httpContext.routes().find(head.method(), path);
    if (match.isPresent()) {
      return admit(head, httpContext, requestTarget, match.get(), lastToken);
    }
    String allowed = httpContext.routes().allowed(path);
    if (allowed.isEmpty()) {
      return new Answered(httpContext.routes().other(head));
    }
    if (asks) {
      return new Answered(options(head, httpContext, allowed));
    }
    return new Answered(
        Problem.of(HttpResponseStatus.METHOD_NOT_ALLOWED, "this path supports " + allowed)
            .response()
            .with(HttpHeaderNames.ALLOW, allowed));
  }

  private static void checkHost(HttpRequest head, HttpContext httpContext) {
    List<String> hosts = head.headers().getAll(HttpHeaderNames.HOST);
    if (hosts.size() > 1) {
      throw wrongHosts(hosts.size());
    }
    Authenticator logins = httpContext.services().authenticator();
    // A certificate implies TLS, which a page cannot reach under a host name of its own.
    if (!logins.required() && logins.certifiedName().isEmpty()) {
      hosts.forEach(httpContext.config().allowedHosts()::check);
    }
  }

  private static BlipException wrongHosts(int count) {
    return new BlipException.InvalidRequest(
        "the request has " + count + " Host headers; send one [RFC 9112 3.2]");
  }

  private static RequestAdmission admit(
      HttpRequest head,
      HttpContext httpContext,
      RequestTarget requestTarget,
      Routes.Match match,
      LastToken lastToken) {
    // Health checks of load balancers often send no Host header.
    if (!match.route().open()
        && head.protocolVersion().isKeepAliveDefault()
        && !head.headers().contains(HttpHeaderNames.HOST)) {
      throw wrongHosts(0);
    }
    CompletableFuture<Principal> login =
        match.route().open()
            ? CompletableFuture.completedFuture(Principal.NOBODY)
            : login(match.route(), head, requestTarget.query(), httpContext.services(), lastToken);
    if (!login.isDone()) {
      return new Waiting(login);
    }
    Principal principal = ApiKey.now(login);
    httpContext.services().authenticator().bans().check(principal);
    long announced = HttpUtil.getContentLength(head, 0L);
    int most = match.route().body() ? httpContext.config().maxBodyBytes() : 0;
    if (announced > most) {
      throw most == 0
          ? new BlipException.InvalidRequest("this operation takes no body; send none")
          : Body.tooLarge(most);
    }
    return new Admitted(requestTarget, match.route(), match.parameters(), principal);
  }

  /** Identifies a logged-in browser by its cookie, and any other client by its API key. */
  private static CompletableFuture<Principal> login(
      Routes.Route route,
      HttpRequest head,
      Query query,
      GatewayServices services,
      LastToken lastToken) {
    Optional<Principal> repeated = lastToken.find(head.headers(), services);
    if (repeated.isPresent()) {
      return CompletableFuture.completedFuture(repeated.get());
    }
    Optional<String> key = ApiKey.of(head, query);
    lastToken.note(head.headers(), key, services);
    boolean token = key.filter(Token::isToken).isPresent();
    if (token && !(route.endpoint() instanceof Endpoint.ForTokens)) {
      services.stats().countNotPermitted();
      throw new BlipException.NotPermitted(
          "a token only reads messages without a group; send this request from your server");
    }
    Optional<String> cookie = LoginCookie.used(head, query);
    if (cookie.isEmpty()) {
      return ApiKey.login(key, services);
    }
    Principal principal =
        services
            .authenticator()
            .loggedIn(cookie.get())
            .orElseThrow(
                () -> new BlipException.Unauthenticated("the login has expired; log in again"));
    LoginCookie.check(head, cookie.get(), principal);
    return CompletableFuture.completedFuture(principal);
  }

  private static Response options(HttpRequest head, HttpContext httpContext, String allowed) {
    Response response =
        Response.empty(HttpResponseStatus.NO_CONTENT).with(HttpHeaderNames.ALLOW, allowed);
    httpContext.cors().preflight(head.headers(), response.headers(), allowed);
    return response;
  }

  private static Problem unreadable(Throwable cause) {
    return switch (cause) {
      case io.netty.handler.codec.http.TooLongHttpLineException e ->
          Problem.of(HttpResponseStatus.REQUEST_URI_TOO_LONG, "the request line is too long");
      case io.netty.handler.codec.http.TooLongHttpHeaderException e ->
          Problem.of(
              HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE,
              "the headers are too large; send a message with many headers as a line of"
                  + " application/x-ndjson");
      default ->
          Problem.of(
              HttpResponseStatus.BAD_REQUEST,
              "the request can't be read as HTTP/1.1: " + cause.getMessage());
    };
  }
}
