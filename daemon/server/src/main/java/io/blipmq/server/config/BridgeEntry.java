package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.internal.HostPort;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.MqttOptions;
import io.blipmq.connectors.bridge.Remote;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** A bridge of the configuration. */
public record BridgeEntry(BridgeOptions options, MqttOptions mqtt, boolean mirror) {
  static final String EXPECTED =
      "[[connectors.bridge]] tables with name, url, out, in and more, or a list of strings like"
          + " \"name=shop;url=blip://cloud.example:7878;out=sales/#;in=prices/#\"";

  private static final Map<String, Integer> MQTT_PORTS =
      Map.of("mqtt", 1_883, "mqtts", 8_883, "ws", 80, "wss", 443);

  static BridgeEntry of(EntryFields fields) {
    String name = fields.name();
    String url = fields.requiredText("url");
    String scheme = url.substring(0, Math.max(0, url.indexOf("://")));
    MqttOptions mqtt = MqttOptions.defaults();
    Remote remote;
    if (MQTT_PORTS.containsKey(scheme)) {
      String address = url.substring(scheme.length() + 3);
      if (scheme.startsWith("ws")) {
        int slash = address.indexOf('/');
        mqtt = mqtt.withWebSocket(slash < 0 ? "/mqtt" : address.substring(slash));
        address = slash < 0 ? address : address.substring(0, slash);
      }
      remote = mqtt(scheme, address, fields);
      mqtt = options(mqtt, fields);
      if (fields.get("api_key").isPresent()) {
        fields.problem("api_key: needs a URL with blip:// or blips://; for MQTT, set password");
      }
      if (mqtt.alpn().isPresent() && !isEncrypted(scheme)) {
        fields.problem("alpn: needs a URL with mqtts:// or wss://");
      }
    } else {
      remote = blip(url, fields);
    }
    var options = new BridgeOptions(name, remote, fields.patterns("out"), fields.patterns("in"));
    boolean mirror = fields.truth("mirror");
    if (mirror) {
      options.checkMirror();
    }
    return new BridgeEntry(options, mqtt, mirror);
  }

  private static Remote blip(String url, EntryFields fields) {
    if (!url.startsWith("blip://") && !url.startsWith("blips://")) {
      throw new BlipException.InvalidRequest(
          "url: expected blip://, blips://, mqtt://, mqtts://, ws:// or wss:// and a host");
    }
    if (url.contains("@") || url.contains("?")) {
      throw new BlipException.InvalidRequest(
          "url: expected only hosts and ports; put the API key in api_key");
    }
    ConnectOptions options = ConnectOptions.to(url);
    Optional<String> key = fields.text("api_key");
    options = key.isPresent() ? options.withApiKey(key.get()) : options;
    return new Remote.Blip(url.startsWith("blips://") ? options.withTls(fields.tls()) : options);
  }

  private static boolean isEncrypted(String scheme) {
    return scheme.equals("mqtts") || scheme.equals("wss");
  }

  private static Remote mqtt(String scheme, String text, EntryFields fields) {
    HostPort address =
        HostPort.parse(text)
            .orElseThrow(() ->
                new BlipException.InvalidRequest(
                    "url: expected a host and a port, like mqtt://broker.example:1883"));
    return new Remote.Mqtt(
        address.host(),
        address.port().orElse(MQTT_PORTS.getOrDefault(scheme, 0)),
        isEncrypted(scheme) ? Optional.of(fields.tls()) : Optional.empty(),
        fields.text("user"),
        fields.text("password"));
  }

  private static MqttOptions options(MqttOptions given, EntryFields fields) {
    MqttOptions mqtt = version(fields).map(given::withVersion).orElse(given);
    mqtt = fields.text("client_id").map(mqtt::withClientId).orElse(mqtt);
    mqtt = fields.text("alpn").map(mqtt::withAlpn).orElse(mqtt);
    int rate = fields.integer("max_rate", 1, Integer.MAX_VALUE, 0);
    int expiry = fields.integer("session_expiry_ms", 1_000, Integer.MAX_VALUE, 0);
    mqtt = rate == 0 ? mqtt : mqtt.withMaxRate(rate);
    return expiry == 0 ? mqtt : mqtt.withSessionExpiry(Duration.ofMillis(expiry));
  }

  private static Optional<MqttOptions.Version> version(EntryFields fields) {
    return fields
        .get("mqtt_version")
        .map(raw ->
            switch (raw) {
              case RawValue.Text(var text) when text.equals("3.1.1") -> MqttOptions.Version.V3_1_1;
              case RawValue.Text(var text) when text.matches("5(\\.0)?") -> MqttOptions.Version.V5;
              case RawValue.Whole(var whole) when whole.toString().equals("5") ->
                  MqttOptions.Version.V5;
              default ->
                  throw new BlipException.InvalidRequest(
                      "mqtt_version: expected \"5\" or \"3.1.1\"");
            });
  }

  /** Returns the other broker's address, without credentials and without a WebSocket's path. */
  public String target() {
    String address = options.remote().toString();
    return mqtt.webSocketPath().isPresent() ? address.replaceFirst("^mqtt", "ws") : address;
  }

  @Override
  public String toString() {
    return options.name() + ": " + target();
  }
}
