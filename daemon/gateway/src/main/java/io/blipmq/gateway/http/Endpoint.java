package io.blipmq.gateway.http;

/** Handles the requests of one route. Stateless; called on the connection's event loop. */
@FunctionalInterface
public interface Endpoint {
  /**
   * Answers the request, now or later.
   *
   * @throws io.blipmq.api.BlipException if the request is refused
   */
  void handle(Exchange exchange);

  /** Marks an endpoint that accepts browser tokens. All other endpoints refuse them. */
  record ForTokens(Endpoint endpoint) implements Endpoint {
    @Override
    public void handle(Exchange exchange) {
      endpoint.handle(exchange);
    }
  }

  /** Wraps an endpoint so that it requires the permission to watch. */
  static Endpoint watching(Endpoint endpoint) {
    return exchange -> {
      exchange.access().watch();
      endpoint.handle(exchange);
    };
  }

  /** Wraps an endpoint so that it requires the permission to manage. */
  static Endpoint managing(Endpoint endpoint) {
    return exchange -> {
      exchange.access().manage();
      endpoint.handle(exchange);
    };
  }
}
