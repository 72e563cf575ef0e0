/** Tracing across a broker. It needs only the OpenTelemetry API. */
module io.blipmq.opentelemetry {
  requires transitive io.blipmq.api;
  requires transitive io.opentelemetry.api;
  requires transitive io.opentelemetry.context;
  requires static org.jspecify;

  exports io.blipmq.opentelemetry;
}
