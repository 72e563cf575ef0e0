package io.blipmq.gateway.http;

/** Does what a request asks for. Stateless; on the event loop of the connection. */
@FunctionalInterface
public interface Endpoint {
  /**
   * Answers, now or later.
   *
   * @throws io.blipmq.api.BlipException if it can't be done
   */
  void handle(Exchange exchange);

  /** The same for those alone who may see the broker's figures. */
  static Endpoint watching(Endpoint endpoint) {
    return exchange -> {
      exchange.access().watch();
      endpoint.handle(exchange);
    };
  }

  /** The same for those alone who may manage topics and subscriptions. */
  static Endpoint managing(Endpoint endpoint) {
    return exchange -> {
      exchange.access().manage();
      endpoint.handle(exchange);
    };
  }
}
