package io.blipmq.server.metrics;

import static io.blipmq.server.metrics.Exposition.Type.COUNTER;
import static io.blipmq.server.metrics.Exposition.Type.GAUGE;

import java.util.List;
import java.util.function.ToLongFunction;

/** The metrics of bridges and webhooks. One thread. */
record ConnectorMetrics(Exposition out, List<ConnectorStats> connectors) {
  void write() {
    family(
        "up",
        GAUGE,
        "1 if a bridge is connected, or a webhook's last request did not fail.",
        each -> each.failure().isEmpty() ? 1 : 0);
    family("sent_total", COUNTER, "Messages that the other side confirmed.", ConnectorStats::sent);
    family("received_total", COUNTER, "Messages that a bridge received.", ConnectorStats::received);
    family(
        "failed_total",
        COUNTER,
        "Failed requests of a webhook; messages that a bridge gave up on.",
        ConnectorStats::failed);
    family(
        "sessions_lost_total",
        COUNTER,
        "Times that an MQTT broker no longer had a bridge's session.",
        ConnectorStats::sessionsLost);
    family(
        "dropped_total",
        COUNTER,
        "Messages that a connector gave up on without a dead letter.",
        ConnectorStats::dropped);
    family("warnings", GAUGE, "Problems that explain reports.", each -> each.warnings().size());
    String lag = "blipmq_connector_lag_seconds";
    out.family(lag, GAUGE, "How far a mirror is behind its source.");
    for (ConnectorStats each : connectors) {
      each.lag()
          .ifPresent(
              time -> out.sample(lag, time.toSeconds(), "kind", each.kind(), "name", each.name()));
    }
  }

  private void family(
      String suffix, Exposition.Type type, String help, ToLongFunction<ConnectorStats> value) {
    String name = "blipmq_connector_" + suffix;
    out.family(name, type, help);
    for (ConnectorStats each : connectors) {
      out.sample(name, value.applyAsLong(each), "kind", each.kind(), "name", each.name());
    }
  }
}
