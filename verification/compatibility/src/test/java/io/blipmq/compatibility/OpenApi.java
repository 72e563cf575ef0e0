package io.blipmq.compatibility;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The broker's own description of its HTTP API. */
final class OpenApi {
  private final JsonNode document;

  OpenApi(Session session) throws Exception {
    document = JsonMapper.shared().readTree(session.run("GET /api/v1/openapi.json").text());
  }

  private record Route(String method, String path, JsonNode shared, JsonNode operation) {}

  /** Lists the members of all responses, also those that no step of a session brings about. */
  List<Facts> responses() {
    List<Facts> all = new ArrayList<>();
    for (Route route : routes()) {
      Set<String> facts = new TreeSet<>();
      for (var response : route.operation().path("responses").properties()) {
        if (response.getKey().startsWith("2")) {
          resolve(response.getValue())
              .path("content")
              .forEach(content -> members("", content.path("schema"), facts));
        }
      }
      all.add(new Facts(route.method() + " " + route.path(), facts));
    }
    return all;
  }

  /** Lists the routes, parameters and members of requests that none of the steps uses. */
  List<String> unused(List<String> steps) {
    List<String> unused = new ArrayList<>();
    for (Route route : routes()) {
      String name = route.method() + " " + route.path();
      Pattern call = Pattern.compile(name.replaceAll("\\{\\w+}", "[^/? ]+") + "([? ].*)?");
      List<String> calls = steps.stream().filter(call.asMatchPredicate()).toList();
      Set<String> words = new TreeSet<>(Set.of(route.method()));
      Stream.of(route.shared(), route.operation())
          .flatMap(owner -> owner.path("parameters").valueStream())
          .map(this::resolve)
          .filter(parameter -> !parameter.path("in").asString().equals("path"))
          .forEach(parameter -> words.add(parameter.path("name").asString().replace("*", "")));
      resolve(route.operation().path("requestBody"))
          .path("content")
          .forEach(body ->
              words.addAll(resolve(body.path("schema")).path("properties").propertyNames()));
      words.stream()
          .filter(word -> calls.stream().noneMatch(step -> step.contains(word)))
          .forEach(word -> unused.add(name + ": " + word));
    }
    return unused;
  }

  private List<Route> routes() {
    List<Route> routes = new ArrayList<>();
    for (Map.Entry<String, JsonNode> path : document.path("paths").properties()) {
      for (Map.Entry<String, JsonNode> member : path.getValue().properties()) {
        if (member.getValue().has("responses")) {
          String method = member.getKey().toUpperCase(Locale.ROOT);
          routes.add(new Route(method, path.getKey(), path.getValue(), member.getValue()));
        }
      }
    }
    return routes;
  }

  private void members(String path, JsonNode reference, Set<String> facts) {
    JsonNode schema = resolve(reference);
    for (var member : schema.path("properties").properties()) {
      facts.add(path + "." + member.getKey());
      members(path + "." + member.getKey(), member.getValue(), facts);
    }
    if (schema.has("items")) {
      members(path + "[]", schema.path("items"), facts);
    }
    for (String choice : List.of("allOf", "anyOf", "oneOf")) {
      schema.path(choice).forEach(each -> members(path, each, facts));
    }
  }

  private JsonNode resolve(JsonNode node) {
    return node.has("$ref")
        ? resolve(document.at(node.path("$ref").asString().substring(1)))
        : node;
  }
}
