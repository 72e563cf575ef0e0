package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Options for a bridge to an MQTT broker. Instances are immutable; the {@code with…} methods return
 * modified copies.
 */
public final class MqttOptions {
  private static final MqttOptions DEFAULTS = new MqttOptions();
  private static final long MAX_SESSION_SECONDS = 0xFFFF_FFFFL;

  private @Nullable Version version;
  private @Nullable String clientId;
  private @Nullable String webSocketPath;
  private @Nullable String alpn;
  private int maxRate;
  private Duration sessionExpiry = Duration.ofDays(7);
  private Duration ackTimeout = Duration.ofSeconds(10);

  /** An MQTT protocol version. */
  public enum Version {
    /** MQTT 3.1.1, which carries topics and payloads, but not keys, headers or times to live. */
    V3_1_1,
    V5
  }

  private MqttOptions() {}

  /**
   * Returns the defaults: MQTT 5 over TCP, falling back to 3.1.1 if the broker reports that it does
   * not support version 5.
   */
  public static MqttOptions defaults() {
    return DEFAULTS;
  }

  /** Uses only the given protocol version, without a fallback. */
  public MqttOptions withVersion(Version version) {
    MqttOptions copy = copy();
    copy.version = version;
    return copy;
  }

  /** Sets the client identifier, which is {@code bridge-<name>} by default. */
  public MqttOptions withClientId(String id) {
    MqttOptions copy = copy();
    copy.clientId = checked(id, "\\P{Cc}{1,1024}", "a client id must have 1 to 1,024 characters");
    return copy;
  }

  /** Connects over WebSocket to a path such as {@code /mqtt}, which may include a query. */
  public MqttOptions withWebSocket(String path) {
    MqttOptions copy = copy();
    copy.webSocketPath =
        checked(path, "/[!-~]*", "a WebSocket's path must begin with / and be URL-encoded");
    return copy;
  }

  /** Sets the application protocol to offer in the TLS handshake (ALPN). */
  public MqttOptions withAlpn(String protocol) {
    MqttOptions copy = copy();
    copy.alpn =
        checked(protocol, "[!-~]{1,255}", "an ALPN name must have 1 to 255 ASCII characters");
    return copy;
  }

  /**
   * Limits the number of messages published per second, for brokers that do not report their own
   * limit. Must be at least 1.
   */
  public MqttOptions withMaxRate(int perSecond) {
    if (perSecond < 1) {
      throw new BlipException.InvalidRequest("the rate is " + perSecond + "; use 1 or more");
    }
    MqttOptions copy = copy();
    copy.maxRate = perSecond;
    return copy;
  }

  /**
   * Sets how long an MQTT 5 broker keeps the bridge's session and messages while the bridge is
   * disconnected. Must be at least one second; the default is 7 days.
   */
  public MqttOptions withSessionExpiry(Duration expiry) {
    if (expiry.toSeconds() < 1 || expiry.toSeconds() > MAX_SESSION_SECONDS) {
      throw new BlipException.InvalidRequest(
          "the session expiry is " + expiry.toSeconds() + " s; use 1 to " + MAX_SESSION_SECONDS);
    }
    MqttOptions copy = copy();
    copy.sessionExpiry = expiry;
    return copy;
  }

  /** Returns the protocol version, or empty if it is negotiated. */
  public Optional<Version> version() {
    return Optional.ofNullable(version);
  }

  /** Returns the client identifier, or empty for the default. */
  public Optional<String> clientId() {
    return Optional.ofNullable(clientId);
  }

  /** Returns the WebSocket path, or empty if WebSocket is not used. */
  public Optional<String> webSocketPath() {
    return Optional.ofNullable(webSocketPath);
  }

  /** Returns the ALPN protocol name, if it is set. */
  public Optional<String> alpn() {
    return Optional.ofNullable(alpn);
  }

  /** Returns the maximum number of messages per second, if it is set. */
  public OptionalInt maxRate() {
    return maxRate == 0 ? OptionalInt.empty() : OptionalInt.of(maxRate);
  }

  /** Returns the session expiry interval. */
  public Duration sessionExpiry() {
    return sessionExpiry;
  }

  /** Sets how long the bridge waits for a PUBACK or SUBACK at first. */
  MqttOptions withAckTimeout(Duration timeout) {
    MqttOptions copy = copy();
    copy.ackTimeout = timeout;
    return copy;
  }

  Duration ackTimeout() {
    return ackTimeout;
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
    copy.ackTimeout = ackTimeout;
    return copy;
  }
}
