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

/** What there is, as a table. Immutable. */
public final class Routes {
  private final List<Entry> entries = new ArrayList<>();
  private final String hint;
  private final Optional<Function<HttpRequest, Response>> others;

  /**
   * One operation.
   *
   * @param template a path with names in braces, {@code /api/v1/topics/{topic}}
   * @param open whether it needs no API key
   * @param body whether it takes a body
   */
  public record Route(
      HttpMethod method, String template, boolean open, boolean body, Endpoint endpoint) {
    /** A page that everybody may read. */
    public static Route page(String path, Supplier<Response> content) {
      return new Route(HttpMethod.GET, path, true, false, e -> e.answer(content.get()));
    }

    /** Shows something to those who have an API key, where one is demanded. */
    public static Route get(String template, Endpoint endpoint) {
      return without(HttpMethod.GET, template, endpoint);
    }

    /** An operation that takes a body, for those who have an API key, where one is demanded. */
    public static Route with(HttpMethod method, String template, Endpoint endpoint) {
      return new Route(method, template, false, true, endpoint);
    }

    /** The same for one that takes none. */
    public static Route without(HttpMethod method, String template, Endpoint endpoint) {
      return new Route(method, template, false, false, endpoint);
    }
  }

  private record Entry(Route route, List<String> segments) {}

  /** An operation, and the parts of the path that its template names. */
  public record Match(Route route, Map<String, String> parameters) {}

  /**
   * A table.
   *
   * @param hint what is said to those who ask for something else: {@code see /help}
   */
  public Routes(List<Route> routes, String hint) {
    this(routes, hint, Optional.empty());
  }

  /**
   * The same, with an answer for all other paths.
   *
   * @param others gives it; called by event loops
   */
  public Routes(List<Route> routes, Function<HttpRequest, Response> others) {
    this(routes, "", Optional.of(others));
  }

  private Routes(
      List<Route> routes, String hint, Optional<Function<HttpRequest, Response>> others) {
    this.hint = hint;
    this.others = others;
    for (Route route : routes) {
      entries.add(new Entry(route, List.of(route.template().substring(1).split("/", -1))));
    }
  }

  /** All of them. */
  public List<Route> all() {
    return entries.stream().map(Entry::route).toList();
  }

  /** The answer to a request for a path that is not in the table. */
  Response other(HttpRequest request) {
    return others
        .map(answer -> answer.apply(request))
        .orElseGet(() ->
            Problem.of(HttpResponseStatus.NOT_FOUND, "there is nothing at this path; " + hint)
                .response());
  }

  /**
   * Joins the levels of a topic whose {@code %2F} a proxy has decoded. A path that is known as it
   * is stays so; otherwise the longest template that fits decides where the topic ends.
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
    // Otherwise every misspelt operation would be a topic that lacks the method.
    return method.equals(HttpMethod.OPTIONS) || find(method, best).isPresent() ? best : path;
  }

  /** The operation; HEAD is GET. */
  Optional<Match> find(HttpMethod method, List<String> path) {
    HttpMethod wanted = method.equals(HttpMethod.HEAD) ? HttpMethod.GET : method;
    for (Entry entry : entries) {
      if (fits(entry.segments(), path) && entry.route().method().equals(wanted)) {
        return Optional.of(new Match(entry.route(), parameters(entry.segments(), path)));
      }
    }
    return Optional.empty();
  }

  /** The methods that a path knows, as {@code Allow} lists them; empty if there is no such path. */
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
    // From the end, because templates begin alike.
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
