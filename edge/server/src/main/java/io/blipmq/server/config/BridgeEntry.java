package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.api.ConnectOptions;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.Remote;
import java.util.Optional;

/** A bridge of the configuration. */
public record BridgeEntry(BridgeOptions options) {
  static final String EXPECTED =
      "[[connectors.bridge]] tables with name, url, out, in and more, or a list of texts as"
          + " \"name=shop;url=blip://cloud.example:7878;out=sales/#;in=prices/#\"";

  private static final int MQTT_PORT = 1_883;
  private static final int MQTTS_PORT = 8_883;

  static BridgeEntry of(EntryFields fields) {
    String name = fields.name();
    String url = fields.requiredText("url");
    Remote remote =
        url.startsWith("mqtt://") || url.startsWith("mqtts://")
            ? mqtt(url, fields)
            : blip(url, fields);
    return new BridgeEntry(
        new BridgeOptions(name, remote, fields.patterns("out"), fields.patterns("in")));
  }

  private static Remote blip(String url, EntryFields fields) {
    if (!url.startsWith("blip://") && !url.startsWith("blips://")) {
      throw new BlipException.InvalidRequest(
          "url: expected blip://, blips://, mqtt:// or mqtts:// and a host with a port");
    }
    if (url.contains("@") || url.contains("?")) {
      throw new BlipException.InvalidRequest(
          "url: expected only hosts and ports; put a key into api_key");
    }
    ConnectOptions options = ConnectOptions.to(url);
    Optional<String> key = fields.text("api_key");
    options = key.isPresent() ? options.withApiKey(key.get()) : options;
    return new Remote.Blip(url.startsWith("blips://") ? options.withTls(fields.tls()) : options);
  }

  private static Remote mqtt(String url, EntryFields fields) {
    boolean encrypted = url.startsWith("mqtts://");
    HostPort address =
        HostPort.parse(url.substring(url.indexOf("://") + 3))
            .orElseThrow(() ->
                new BlipException.InvalidRequest(
                    "url: expected a host and a port as mqtt://broker.example:1883"));
    return new Remote.Mqtt(
        address.host(),
        address.port().orElse(encrypted ? MQTTS_PORT : MQTT_PORT),
        encrypted ? Optional.of(fields.tls()) : Optional.empty(),
        fields.text("user"),
        fields.text("password"));
  }
}
