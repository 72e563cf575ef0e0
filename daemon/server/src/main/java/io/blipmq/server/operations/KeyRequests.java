package io.blipmq.server.operations;

import static io.blipmq.gateway.http.Endpoint.managing;
import static io.blipmq.gateway.http.Routes.Route.get;
import static io.blipmq.gateway.http.Routes.Route.with;
import static io.blipmq.gateway.http.Routes.Route.without;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import io.blipmq.core.admin.AuditEvent;
import io.blipmq.core.admin.ClientAdministration;
import io.blipmq.gateway.connection.RemoteCaller;
import io.blipmq.gateway.connection.auth.LoginPolicy;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Problem;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The HTTP endpoints that list, add, revoke and check API keys. They start on the event loop. */
record KeyRequests(Keys keys) {
  private static final String KEYS = "/api/v1/keys";
  private static final String KEY = KEYS + "/{name}";

  List<Route> routes() {
    return List.of(
        get(KEYS, managing(this::list)),
        with(HttpMethod.POST, KEYS, managing(this::add)),
        without(HttpMethod.DELETE, KEY, managing(this::revoke)),
        get(KEY + "/check", managing(this::check)));
  }

  private void list(Exchange exchange) {
    exchange.request().query().allow(List.of("after", "limit"));
    Page page = Page.of(exchange.request().query());
    List<Principal> found = keys.page(page.after(), page.limit() + 1);
    exchange.answer(
        Response.json(
            HttpResponseStatus.OK,
            Json.bytes(json -> {
              json.beginObject();
              page.write(
                  json,
                  "keys",
                  found,
                  Principal::name,
                  one ->
                      write(json.beginObject(), one)
                          .name("configured")
                          .value(keys.isConfigured(one))
                          .endObject());
              json.endObject();
            })));
  }

  private static JsonWriter write(JsonWriter json, Principal one) {
    return KeyDraft.write(json.name("name").value(one.name()), one.permissions());
  }

  private void add(Exchange exchange) {
    exchange.request().query().allow(List.of());
    exchange.services().refuseIfGoingDown();
    KeyDraft draft = KeyDraft.of(exchange.request().body());
    Permissions wanted = draft.permissions();
    Principal giver = exchange.access().principal();
    if (!giver.permissions().covers(wanted)) {
      throw new BlipException.NotPermitted(
          giver.name()
              + " cannot grant permissions that it does not have: it may "
              + giver.permissions());
    }
    if (!giver.payloads() && !wanted.subscribe().isEmpty()) {
      throw new BlipException.NotPermitted(
          "this login cannot see payloads (console.payloads), so it cannot create a key"
              + " that can; use the command line");
    }
    boolean journaled = exchange.services().broker().journaled();
    AuditEvent event =
        new AuditEvent("key.added", draft.name, Map.of("permits", wanted.toString()));
    ClientAdministration admin = admin(exchange);
    if (!wanted.policy().equals(LoginPolicy.NONE)) {
      admin.requireClusterLevel("a key's limits and add_sender");
    }
    exchange.answerSlowly(() -> {
      StringBuilder key = new StringBuilder();
      admin.change(
          event,
          recorded -> {
            key.append(keys.add(draft.name, wanted, recorded));
            return true;
          });
      return Response.json(
          HttpResponseStatus.OK,
          Json.bytes(json -> {
            json.beginObject().name("name").value(draft.name);
            KeyDraft.write(json, wanted).name("key").value(key.toString());
            json.name("until_restart").value(!journaled).endObject();
          }));
    });
  }

  private void revoke(Exchange exchange) {
    exchange.request().query().allow(List.of());
    String name = exchange.request().path("name");
    AuditEvent event = new AuditEvent("key.revoked", name, Map.of());
    ClientAdministration admin = admin(exchange);
    exchange.answerSlowly(() ->
        admin.change(event, recorded -> keys.revoke(name, recorded))
            ? Response.empty(HttpResponseStatus.NO_CONTENT)
            : unknown(name));
  }

  private static ClientAdministration admin(Exchange exchange) {
    return RemoteCaller.admin(exchange.services(), exchange.access(), exchange.connection())
        .clients();
  }

  private static Response unknown(String name) {
    return Problem.of(HttpResponseStatus.NOT_FOUND, "there is no API key called " + name)
        .response();
  }

  /** Answers whether a key permits an action, and why. */
  private void check(Exchange exchange) {
    Query query = exchange.request().query();
    query.allow(List.of("action", "topic"));
    String name = exchange.request().path("name");
    String action = query.text("action").orElse("");
    String topic = query.text("topic").orElse("");
    Optional<Principal> found = keys.named(name);
    if (found.isEmpty()) {
      exchange.answer(unknown(name));
      return;
    }
    Verdict verdict = verdict(found.get().permissions(), action, topic);
    exchange.answer(
        Response.json(
            HttpResponseStatus.OK,
            Json.bytes(json ->
                json.beginObject()
                    .name("allowed")
                    .value(verdict.allowed())
                    .name("because")
                    .value(name + " may " + verdict.because())
                    .endObject())));
  }

  private record Verdict(boolean allowed, String because) {}

  private static Verdict verdict(Permissions permissions, String action, String topic) {
    return switch (action) {
      case "publish" -> {
        TopicName.check(topic);
        yield new Verdict(
            permissions.mayPublish(topic), "publish to " + list(permissions.publish()));
      }
      case "subscribe" -> {
        TopicName.checkPattern(topic);
        yield permissions.readsOwnReplies(topic)
            ? new Verdict(true, "read the replies to its own requests")
            : new Verdict(permissions.maySubscribe(topic), "read " + list(permissions.subscribe()));
      }
      case "manage" ->
          new Verdict(permissions.mayManage(), permissions.mayManage() ? "manage" : "not manage");
      case "watch" ->
          new Verdict(permissions.mayWatch(), permissions.mayWatch() ? "watch" : "not watch");
      default ->
          throw new BlipException.InvalidRequest(
              "action is \""
                  + action
                  + "\"; use publish or subscribe, with a topic, or watch or manage");
    };
  }

  private static String list(List<String> patterns) {
    return patterns.isEmpty() ? "nothing" : String.join(", ", patterns);
  }
}
