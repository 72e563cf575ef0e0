package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** How a bridge speaks to an MQTT broker. Immutable; the {@code with…} methods return copies. */
public final class MqttOptions {
  private static final MqttOptions DEFAULTS = new MqttOptions();
  private static final long MAX_SESSION_SECONDS = 0xFFFF_FFFFL;

  private @Nullable Version version;
  private @Nullable String clientId;
  private @Nullable String webSocketPath;
  private @Nullable String alpn;
  private int maxRate;
  private Duration sessionExpiry = Duration.ofDays(7);

  /** A version of the protocol. */
  public enum Version {
    /** Carries topics and payloads, but no keys, headers or time to live. */
    V3_1_1,
    V5
  }

  private MqttOptions() {}

  /** MQTT 5 over TCP, or 3.1.1 if the broker answers that it does not support version 5. */
  public static MqttOptions defaults() {
    return DEFAULTS;
  }

  /** Uses only this version. */
  public MqttOptions withVersion(Version version) {
    MqttOptions copy = copy();
    copy.version = version;
    return copy;
  }

  /** Sets the client identifier, which is {@code bridge-<name>} by default. */
  public MqttOptions withClientId(String id) {
    MqttOptions copy = copy();
    copy.clientId = checked(id, "\\P{Cc}{1,1024}", "a client id has 1 to 1,024 characters");
    return copy;
  }

  /** Connects by WebSocket, to a path such as {@code /mqtt}, which may have a query. */
  public MqttOptions withWebSocket(String path) {
    MqttOptions copy = copy();
    copy.webSocketPath =
        checked(path, "/[!-~]*", "a WebSocket's path begins with / and is encoded as in a URL");
    return copy;
  }

  /** Names this application protocol in the TLS handshake (ALPN). */
  public MqttOptions withAlpn(String protocol) {
    MqttOptions copy = copy();
    copy.alpn = checked(protocol, "[!-~]{1,255}", "an ALPN name has 1 to 255 ASCII characters");
    return copy;
  }

  /** Publishes at most so many messages a second, for brokers that do not report their limit. */
  public MqttOptions withMaxRate(int perSecond) {
    if (perSecond < 1) {
      throw new BlipException.InvalidRequest("the rate is " + perSecond + "; use 1 or more");
    }
    MqttOptions copy = copy();
    copy.maxRate = perSecond;
    return copy;
  }

  /** Sets how long an MQTT 5 broker should keep messages for an absent bridge; 7 days if unset. */
  public MqttOptions withSessionExpiry(Duration expiry) {
    if (expiry.toSeconds() < 1 || expiry.toSeconds() > MAX_SESSION_SECONDS) {
      throw new BlipException.InvalidRequest(
          "a session expiry of " + expiry.toSeconds() + " s; use 1 to " + MAX_SESSION_SECONDS);
    }
    MqttOptions copy = copy();
    copy.sessionExpiry = expiry;
    return copy;
  }

  public Optional<Version> version() {
    return Optional.ofNullable(version);
  }

  public Optional<String> clientId() {
    return Optional.ofNullable(clientId);
  }

  public Optional<String> webSocketPath() {
    return Optional.ofNullable(webSocketPath);
  }

  public Optional<String> alpn() {
    return Optional.ofNullable(alpn);
  }

  public OptionalInt maxRate() {
    return maxRate == 0 ? OptionalInt.empty() : OptionalInt.of(maxRate);
  }

  public Duration sessionExpiry() {
    return sessionExpiry;
  }

  private static String checked(String text, String pattern, String rule) {
    if (!text.matches(pattern)) {
      throw new BlipException.InvalidRequest(rule + ", without control characters");
    }
    return text;
  }

  private MqttOptions copy() {
    MqttOptions copy = new MqttOptions();
    copy.version = version;
    copy.clientId = clientId;
    copy.webSocketPath = webSocketPath;
    copy.alpn = alpn;
    copy.maxRate = maxRate;
    copy.sessionExpiry = sessionExpiry;
    return copy;
  }
}
