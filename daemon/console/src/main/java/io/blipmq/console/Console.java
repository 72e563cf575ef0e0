package io.blipmq.console;

import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.http.Endpoint;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes.Route;
import io.netty.handler.codec.http.HttpMethod;
import java.util.List;

/** The console, as the gateway serves it. Any thread. */
public final class Console {
  private static final String PATH = "/console/";

  private final BrowserSessions sessions;
  private final PageFiles files = new PageFiles();

  /**
   * Creates a console that accepts the given API keys.
   *
   * @param readOnly whether to refuse all changes
   * @param payloads whether the payloads of messages can be seen
   */
  public Console(Authenticator keys, boolean readOnly, boolean payloads) {
    sessions = new BrowserSessions(keys, readOnly, payloads, System::nanoTime);
  }

  /** Returns an authenticator that accepts API keys and the console's cookies. */
  public Authenticator authenticator() {
    return sessions;
  }

  /** Ends the sessions of a principal whose API key was revoked. */
  public void forget(Principal principal) {
    sessions.forget(principal);
  }

  /** Returns the routes for the console's files and logins. */
  public List<Route> routes() {
    return List.of(
        Route.page("/", () -> Response.moved("console/")),
        Route.page("/console", () -> Response.moved("console/")),
        open(PATH, files::page),
        open(PATH + "{version}/{file}", e -> files.file(e, e.request().path("file"))),
        open(
            PATH + "{version}/{folder}/{file}",
            e -> files.file(e, e.request().path("folder") + "/" + e.request().path("file"))),
        open(PATH + "login", sessions::current),
        new Route(HttpMethod.POST, PATH + "login", false, false, sessions::login),
        new Route(HttpMethod.POST, PATH + "logout", true, false, sessions::logout));
  }

  private static Route open(String template, Endpoint endpoint) {
    return new Route(HttpMethod.GET, template, true, false, endpoint);
  }
}
