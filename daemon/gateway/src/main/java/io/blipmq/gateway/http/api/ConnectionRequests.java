package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.ConnectionInfo;
import io.blipmq.core.admin.AuditEvent;
import io.blipmq.core.admin.ClientSearch;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.http.Endpoint;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Problem;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.gateway.http.Values;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/** The routes that list and close connections. Stateless. */
final class ConnectionRequests {
  private static final Map<String, ToLongFunction<Row>> FIGURES =
      new TreeMap<>(
          Map.of(
              "received_bytes", Row::receivedBytes,
              "sent_bytes", Row::sentBytes,
              "buffered_bytes", Row::bufferedBytes,
              "subscriptions", Row::subscriptions));

  private ConnectionRequests() {}

  static List<Route> routes() {
    String all = Api.ROOT + "/connections";
    return List.of(
        Route.get(all, Endpoint.watching(ConnectionRequests::list)),
        Route.without(HttpMethod.DELETE, all, Endpoint.managing(ConnectionRequests::closeClient)),
        Route.without(
            HttpMethod.DELETE,
            all + "/{connection}",
            Endpoint.managing(ConnectionRequests::close)));
  }

  /** A connection with a copy of its figures, which must not change during a sort. */
  private record Row(
      ClientConnection connection,
      ConnectionInfo info,
      long receivedBytes,
      long sentBytes,
      long bufferedBytes,
      int subscriptions) {
    Row(ClientConnection one) {
      this(
          one,
          one.info(),
          one.receivedBytes(),
          one.sentBytes(),
          one.bufferedBytes(),
          one.subscriptions());
    }

    long id() {
      return connection.id();
    }

    boolean matches(ClientSearch search) {
      return search.matches(info.client(), info.principal())
          || search.text().equals(connection.client());
    }
  }

  static void list(Exchange exchange) {
    Query query = exchange.request().query();
    query.allow(List.of("after", "limit", "sort", "search"));
    var search = new ClientSearch(query.text("search").orElse(""));
    Page page = Page.of(query);
    String sort = query.text("sort").orElse("id");
    long after = page.after().isEmpty() ? 0 : number("after", page.after());
    exchange.answerSlowly(() -> {
      List<Row> found =
          exchange.services().connections().all().stream()
              .filter(one -> one.id() > after)
              .map(Row::new)
              .filter(row -> row.matches(search))
              .sorted(order(sort, !page.after().isEmpty()))
              .limit(page.limit() + (sort.equals("id") ? 1L : 0))
              .toList();
      return Response.json(
          HttpResponseStatus.OK,
          Json.bytes(json -> {
            json.beginObject();
            if (sort.equals("id")) {
              page.write(
                  json,
                  "connections",
                  found,
                  one -> Long.toString(one.id()),
                  one -> write(json, one));
            } else {
              Page.writeBounded(json, "connections", found, one -> write(json, one));
            }
            json.endObject();
          }));
    });
  }

  /** Sorts by id, or by a statistic in descending order. Only the order by id supports paging. */
  private static Comparator<Row> order(String sort, boolean next) {
    if (sort.equals("id")) {
      return Comparator.comparingLong(Row::id);
    }
    ToLongFunction<Row> figure = FIGURES.get(sort);
    if (figure == null) {
      throw new BlipException.InvalidRequest(
          "sort is \"" + sort + "\"; use id, " + String.join(", ", FIGURES.keySet()));
    }
    if (next) {
      throw new BlipException.InvalidRequest("after requires sorting by id; omit sort or after");
    }
    return Comparator.comparingLong(figure).reversed();
  }

  private static void write(JsonWriter json, Row row) {
    ClientConnection one = row.connection();
    json.beginObject().name("id").value(one.id()).name("peer").value(one.address());
    json.name("protocol").value(one.protocol()).name("principal").value(one.principal().name());
    // The session's identifier, which names one session even if logins share a client ID.
    if (!one.client().isEmpty()) {
      json.name("client").value(one.client());
    }
    json.name("since").value(one.since().toString());
    json.name("received_bytes").value(row.receivedBytes());
    json.name("sent_bytes").value(row.sentBytes());
    json.name("buffered_bytes").value(row.bufferedBytes());
    json.name("subscriptions").value(row.subscriptions());
    one.waiting().ifPresent(reason -> json.name("waiting").value(reason));
    json.endObject();
  }

  static void close(Exchange exchange) {
    exchange.request().query().allow(List.of());
    long id = number("the connection", exchange.request().path("connection"));
    Optional<ClientConnection> found =
        exchange.services().connections().all().stream().filter(one -> one.id() == id).findFirst();
    if (found.isEmpty()) {
      exchange.answer(
          Problem.of(
                  HttpResponseStatus.NOT_FOUND,
                  "connection " + id + " does not exist or has been closed")
              .response());
      return;
    }
    ClientConnection closed = found.get();
    Map<String, String> detail =
        Map.of("peer", closed.address(), "principal", closed.principal().name());
    // Nothing is journaled, so audit at once. Close last, because it may be this connection.
    AuditEvent event = new AuditEvent("connection.closed", Long.toString(id), detail);
    Api.admin(exchange).clients().change(event, recorded -> recorded.complete(null));
    exchange.answer(Response.empty(HttpResponseStatus.NO_CONTENT));
    closed.close();
  }

  static void closeClient(Exchange exchange) {
    Query query = exchange.request().query();
    query.allow(List.of("client", "principal"));
    String client = query.text("client").orElse("");
    String principal = query.text("principal").orElse("");
    Api.answer(
        exchange,
        admin -> {
          int closed = admin.closeConnections(client, principal);
          return closed == 0
              ? missing("connection", client, principal)
              : Response.json(json -> json.beginObject().name("closed").value(closed).endObject());
        });
  }

  /** Returns the answer for a client that has no connection or no session. */
  static Response missing(String kind, String client, String principal) {
    String of = principal.isEmpty() ? "" : " of " + principal;
    return Problem.of(
            HttpResponseStatus.NOT_FOUND, "there is no " + kind + " for client " + client + of)
        .response();
  }

  private static long number(String name, String text) {
    return Values.number(name, text, 0, Long.MAX_VALUE);
  }
}
