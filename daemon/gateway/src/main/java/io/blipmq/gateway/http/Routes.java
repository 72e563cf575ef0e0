package io.blipmq.gateway.http;

import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;

/** A table of routes. Immutable. */
public final class Routes {
  private final List<Entry> entries = new ArrayList<>();
  private final Function<HttpRequest, Response> others;

  /**
   * One operation.
   *
   * @param template a path with variables in braces, such as {@code /api/v1/topics/{topic}}
   * @param open whether it needs no API key
   * @param body whether it takes a body
   */
  public record Route(
      HttpMethod method, String template, boolean open, boolean body, Endpoint endpoint) {
    /** Creates a GET route for a page that needs no API key. */
    public static Route page(String path, Supplier<Response> content) {
      return new Route(HttpMethod.GET, path, true, false, e -> e.answer(content.get()));
    }

    /** Creates a GET route that needs an API key, if the server requires one. */
    public static Route get(String template, Endpoint endpoint) {
      return without(HttpMethod.GET, template, endpoint);
    }

    /** Creates a route that takes a body, and needs an API key if the server requires one. */
    public static Route with(HttpMethod method, String template, Endpoint endpoint) {
      return new Route(method, template, false, true, endpoint);
    }

    /** Like {@link #with}, for a route that takes no body. */
    public static Route without(HttpMethod method, String template, Endpoint endpoint) {
      return new Route(method, template, false, false, endpoint);
    }
  }

  private record Entry(Route route, List<String> segments) {}

  /** A matched route, and the values of its template's variables. */
  public record Match(Route route, Map<String, String> parameters) {}

  /**
   * Creates a table.
   *
   * @param hint the advice in the error for an unknown path, such as {@code see /help}
   */
  public Routes(List<Route> routes, String hint) {
    this(routes, request -> notFound(hint));
  }

  /**
   * Creates a table with a fallback.
   *
   * @param others returns the response for an unknown path; called on event loops
   */
  public Routes(List<Route> routes, Function<HttpRequest, Response> others) {
    this.others = others;
    for (Route route : routes) {
      entries.add(new Entry(route, List.of(route.template().substring(1).split("/", -1))));
    }
  }

  public List<Route> all() {
    return entries.stream().map(Entry::route).toList();
  }

  /** The answer to a request for a path that is not in the table. */
  Response other(HttpRequest request) {
    return others.apply(request);
  }

  /** Returns the error for an unknown path, with advice on where to look. */
  public static Response notFound(String hint) {
    return Problem.of(HttpResponseStatus.NOT_FOUND, "there is nothing at this path; " + hint)
        .response();
  }

  /**
   * Rejoins the levels of a topic whose {@code %2F} a proxy has decoded. A path that already
   * matches a route is unchanged; otherwise the longest matching template decides where the topic
   * ends.
   */
  List<String> joinTopic(HttpMethod method, List<String> path) {
    if (entries.stream().anyMatch(entry -> fits(entry.segments(), path))) {
      return path;
    }
    List<String> best = List.of();
    for (Entry entry : entries) {
      List<String> template = entry.segments();
      int topic = template.indexOf("{topic}");
      int end = topic + 1 + path.size() - template.size();
      if (topic >= 0 && end > topic + 1 && template.size() > best.size()) {
        List<String> joined = new ArrayList<>(path.subList(0, topic));
        joined.add(String.join("/", path.subList(topic, end)));
        joined.addAll(path.subList(end, path.size()));
        best = fits(template, joined) ? joined : best;
      }
    }
    // Require the method to match, or a misspelled operation would be taken as part of the topic.
    return method.equals(HttpMethod.OPTIONS) || find(method, best).isPresent() ? best : path;
  }

  /** Finds the route for a request. HEAD is treated as GET. */
  Optional<Match> find(HttpMethod method, List<String> path) {
    HttpMethod wanted = method.equals(HttpMethod.HEAD) ? HttpMethod.GET : method;
    for (Entry entry : entries) {
      if (fits(entry.segments(), path) && entry.route().method().equals(wanted)) {
        return Optional.of(new Match(entry.route(), parameters(entry.segments(), path)));
      }
    }
    return Optional.empty();
  }

  /** Returns a path's methods in the format of {@code Allow}; empty if the path is unknown. */
  String allowed(List<String> path) {
    TreeSet<String> methods = new TreeSet<>();
    for (Entry entry : entries) {
      if (fits(entry.segments(), path)) {
        methods.add(entry.route().method().name());
      }
    }
    if (methods.isEmpty()) {
      return "";
    }
    if (methods.contains("GET")) {
      methods.add("HEAD");
    }
    methods.add("OPTIONS");
    return String.join(", ", methods);
  }

  private static boolean fits(List<String> template, List<String> path) {
    if (template.size() != path.size()) {
      return false;
    }
    // Compares from the end, because templates share their beginnings.
    for (int i = template.size() - 1; i >= 0; i--) {
      if (!template.get(i).startsWith("{") && !template.get(i).equals(path.get(i))) {
        return false;
      }
    }
    return true;
  }

  private static Map<String, String> parameters(List<String> template, List<String> path) {
    Map<String, String> parameters = new HashMap<>();
    for (int i = 0; i < template.size(); i++) {
      String part = template.get(i);
      if (part.startsWith("{")) {
        parameters.put(part.substring(1, part.length() - 1), path.get(i));
      }
    }
    return parameters;
  }
}
