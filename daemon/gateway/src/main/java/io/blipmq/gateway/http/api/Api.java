package io.blipmq.gateway.http.api;

import static io.blipmq.gateway.http.Endpoint.managing;
import static io.blipmq.gateway.http.Endpoint.watching;
import static io.blipmq.gateway.http.Routes.Route.get;
import static io.blipmq.gateway.http.Routes.Route.with;
import static io.blipmq.gateway.http.Routes.Route.without;

import io.blipmq.api.Admin;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.Receipts;
import io.blipmq.core.admin.Administration;
import io.blipmq.gateway.connection.MqttAdministration;
import io.blipmq.gateway.connection.RemoteCaller;
import io.blipmq.gateway.connection.config.HttpConfig;
import io.blipmq.gateway.http.Endpoint;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.gateway.http.api.SettleEndpoint.Verb;
import io.blipmq.wire.StatsFields;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** The table of all routes of the HTTP API. */
public final class Api {
  static final String ROOT = "/api/v1";
  static final String TOPIC = ROOT + "/topics/{topic}";
  static final String GROUP = TOPIC + "/groups/{group}";

  /** The daemon serves these on another port, and probes often ask the wrong one. */
  private static final Set<String> STATUS_PAGES =
      Set.of("/metrics", "/healthz", "/readyz", "/leaderz");

  private Api() {}

  /**
   * Returns the routes. They share the receipts of unsettled deliveries.
   *
   * @param mqtt lists and ends MQTT sessions
   * @param more additional routes from other modules
   */
  public static Routes routes(HttpConfig config, MqttAdministration mqtt, List<Route> more) {
    Receipts receipts = new Receipts(config.maxConsumers());
    Messages messages = new Messages(config, receipts, new EventCache());
    LiveFigures live = new LiveFigures();
    SessionRequests sessions = new SessionRequests(mqtt);
    byte[] description = description();
    List<Route> own =
        List.of(
            Route.page(
                ROOT + "/openapi.json",
                () -> Response.json(HttpResponseStatus.OK, Unpooled.wrappedBuffer(description))),
            get(ROOT + "/stats", watching(Api::stats)),
            get(ROOT + "/explain", watching(ExplainEndpoint::handle)),
            get(ROOT + "/live", watching(live::follow)),
            get(ROOT + "/history", watching(HistoryRequests::show)),
            get(ROOT + "/sessions", watching(sessions::list)),
            without(HttpMethod.DELETE, ROOT + "/sessions/{client}", managing(sessions::end)),
            get(ROOT + "/bans", watching(BanRequests::list)),
            get(ROOT + "/retained", watching(RetainedRequests::list)),
            without(HttpMethod.DELETE, ROOT + "/retained", managing(RetainedRequests::clear)),
            without(
                HttpMethod.DELETE, ROOT + "/retained/{topic}", managing(RetainedRequests::forget)),
            with(HttpMethod.POST, TOPIC + "/messages", publishing(new PublishEndpoint())),
            with(HttpMethod.POST, ROOT + "/messages", new MultiTopicEndpoint()),
            get(TOPIC + "/messages", new Endpoint.ForTokens(messages::read)),
            get(ROOT + "/events", new Endpoint.ForTokens(messages::follow)),
            with(HttpMethod.POST, ROOT + "/tokens", TokenEndpoint::handle),
            get(TOPIC + "/messages/{id}", new JobEndpoint(config.maxWait())),
            without(HttpMethod.DELETE, TOPIC + "/results", JobEndpoint::deleteResults),
            with(HttpMethod.POST, ROOT + "/lookup", new LookupEndpoint(config.maxWait())),
            without(HttpMethod.POST, TOPIC + "/receive", reading(messages::receive)),
            with(HttpMethod.POST, TOPIC + "/ack", reading(new SettleEndpoint(receipts, Verb.ACK))),
            with(
                HttpMethod.POST, TOPIC + "/nack", reading(new SettleEndpoint(receipts, Verb.NACK))),
            with(
                HttpMethod.POST,
                TOPIC + "/extend",
                reading(new SettleEndpoint(receipts, Verb.EXTEND))),
            get(ROOT + "/groups", GroupList::answer));
    return new Routes(
        Stream.of(
                own,
                OperationEndpoint.routes(),
                ConnectionRequests.routes(),
                TopicRequests.routes(),
                SubscriptionRequests.routes(),
                DeadLetterRequests.routes(),
                DelayedRequests.routes(),
                ScheduleRequests.routes(),
                BackupRequests.routes(),
                more)
            .flatMap(List::stream)
            .toList(),
        Api::notFound);
  }

  private static Response notFound(HttpRequest request) {
    return Routes.notFound(
        STATUS_PAGES.contains(new QueryStringDecoder(request.uri()).rawPath())
            ? "it is on the metrics port (metrics.port, by default 9090)"
            : "see " + ROOT + "/openapi.json");
  }

  /**
   * Returns the administration for a request's sender. It checks the permissions; a route checks
   * them too, to refuse a request before it is parsed.
   */
  static Administration admin(Exchange exchange) {
    return RemoteCaller.admin(exchange.services(), exchange.access(), exchange.connection());
  }

  /** Returns the broker as the sender of a request may use it. */
  static BrokerAccess broker(Exchange exchange) {
    return RemoteCaller.broker(exchange.services(), exchange.access(), exchange.connection());
  }

  /** Runs an operation on another thread, where it may wait for the journal, and answers. */
  static void answer(Exchange exchange, Function<Administration, Response> operation) {
    Administration admin = admin(exchange);
    exchange.answerSlowly(() -> operation.apply(admin));
  }

  /** Like {@link #answer}, with the status 204. */
  static void change(Exchange exchange, Consumer<Admin> change) {
    answer(
        exchange,
        admin -> {
          change.accept(admin);
          return Response.empty(HttpResponseStatus.NO_CONTENT);
        });
  }

  /** Wraps an endpoint so that it requires the permission to publish to the topic. */
  private static Endpoint publishing(Endpoint endpoint) {
    return exchange -> {
      exchange.access().publish(exchange.request().path("topic"));
      endpoint.handle(exchange);
    };
  }

  /** Wraps an endpoint so that it requires the permission to read the topic or pattern. */
  static Endpoint reading(Endpoint endpoint) {
    return exchange -> {
      exchange.access().subscribe(exchange.request().path("topic"));
      endpoint.handle(exchange);
    };
  }

  private static void stats(Exchange exchange) {
    exchange.request().query().allow(List.of());
    exchange.answerSlowly(() ->
        Response.json(
            HttpResponseStatus.OK,
            Json.bytes(json ->
                json.beginObject()
                    .fields(StatsFields.of(exchange.services().broker().stats()))
                    .endObject())));
  }

  /** Returns the bundled OpenAPI document. */
  static byte[] description() {
    try (InputStream in = Api.class.getResourceAsStream("openapi.json")) {
      if (in == null) {
        throw new IllegalStateException("openapi.json is missing beside " + Api.class.getName());
      }
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
