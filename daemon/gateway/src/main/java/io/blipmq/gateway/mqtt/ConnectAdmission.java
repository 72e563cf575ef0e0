package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.SessionIds;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Login;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.config.MqttConfig;
import io.blipmq.gateway.mqtt.packet.ClientPacket;
import io.blipmq.gateway.mqtt.packet.MalformedPacketException;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import io.blipmq.gateway.mqtt.packet.PacketEncoder;
import io.blipmq.gateway.mqtt.packet.Properties;
import io.blipmq.gateway.mqtt.packet.ReasonCode;
import io.netty.buffer.ByteBuf;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Validates a CONNECT, and holds the negotiated terms of the connection.
 *
 * @param clientId the identifier of the client's session; see {@link SessionIds}
 * @param assigned the identifier that the server has assigned; null if the client has chosen one
 * @param shortened whether the session expiry is shorter than the client asked for
 * @param keepAliveSeconds 0 for none
 */
record ConnectAdmission(
    String clientId,
    @Nullable String assigned,
    long expirySeconds,
    boolean shortened,
    int keepAliveSeconds,
    Peer.Terms terms) {
  private static final int MAX_CLIENT_ID = 1_024;

  /** The size of a CONNACK without its optional properties, whose sizes follow. */
  private static final int CONNACK_BYTES = 16;

  private static final int KEEP_ALIVE_BYTES = 3;
  private static final int ASSIGNED_BYTES = 24;
  private static final int EXPIRY_BYTES = 5;

  /**
   * Returns a client's credentials.
   *
   * @throws MalformedPacketException with the reason code for CONNACK, if the client is refused
   */
  static Login login(
      ClientPacket.Connect connect, GatewayServices services, ClientConnection client) {
    String clientId = connect.clientId();
    // Records the client identifier first, so that the log can name a refused client.
    client.introduced(
        "mqtt",
        Principal.NOBODY,
        clientId.substring(0, Math.min(clientId.length(), MAX_CLIENT_ID)));
    Properties properties = connect.properties();
    if (properties.authenticationMethod() != null) {
      // [MQTT-4.12.0-1]
      throw MalformedPacketException.of(
          ReasonCode.BAD_AUTHENTICATION_METHOD,
          "authentication method "
              + properties.authenticationMethod()
              + " is not supported; use a password");
    }
    refuseIfGoingDown(services);
    ClientPacket.Credentials credentials = connect.credentials();
    return new Login(credentials.userName(), credentials.password(), clientId);
  }

  private static void refuseIfGoingDown(GatewayServices services) {
    if (services.goingDown().get()) {
      throw MalformedPacketException.of(
          ReasonCode.SERVER_SHUTTING_DOWN, GatewayServices.SHUTTING_DOWN);
    }
  }

  /**
   * Validates a CONNECT after its login.
   *
   * @param access the client's permissions
   * @throws MalformedPacketException with the reason code for CONNACK, if the client is refused
   * @throws io.blipmq.api.BlipException.NotPermitted if the client may not publish its own will
   */
  static ConnectAdmission of(
      ClientPacket.Connect connect, Access access, GatewayServices services, MqttContext context) {
    boolean five = connect.version() == PacketDescriptor.VERSION_5;
    refuseIfGoingDown(services);
    boolean assigned = connect.clientId().isEmpty();
    checkClientId(connect, five);
    checkWill(connect.will(), access);
    Peer.Terms terms = terms(connect);
    long asked = expiry(connect, five);
    if (!five && asked > 0) {
      access.refuseToken("keep a session");
    }
    // A token's session is never stored. It has a private identifier, so it cannot displace
    // another.
    boolean token = access.principal().holdsToken();
    long expiry = token ? 0 : context.sessions().atMost(asked);
    int keepAlive = five ? keepAlive(connect, context.config()) : connect.keepAliveSeconds();
    int bytes =
        CONNACK_BYTES
            + (assigned ? ASSIGNED_BYTES : 0)
            + (expiry < asked ? EXPIRY_BYTES : 0)
            + (keepAlive == connect.keepAliveSeconds() ? 0 : KEEP_ALIVE_BYTES);
    if (terms.maximumPacketSize() < bytes) {
      // [MQTT-3.1.2-24]
      throw MalformedPacketException.of(
          ReasonCode.PACKET_TOO_LARGE,
          "the maximum packet size "
              + terms.maximumPacketSize()
              + " is too small; CONNACK alone needs "
              + bytes
              + " bytes");
    }
    String clientId = assigned || token ? newClientId() : connect.clientId();
    return new ConnectAdmission(
        SessionIds.of(clientId, access.principal().name()),
        assigned ? clientId : null,
        expiry,
        expiry < asked,
        keepAlive,
        terms);
  }

  private static void checkClientId(ClientPacket.Connect connect, boolean five) {
    if (connect.clientId().isEmpty() && !five && !connect.cleanStart()) {
      // [MQTT-3.1.3-8] of 3.1.1
      throw MalformedPacketException.of(
          ReasonCode.CLIENT_IDENTIFIER_NOT_VALID, "a persistent session needs a client identifier");
    }
    if (connect.clientId().length() > MAX_CLIENT_ID) {
      throw MalformedPacketException.of(
          ReasonCode.CLIENT_IDENTIFIER_NOT_VALID,
          "a client identifier of "
              + connect.clientId().length()
              + " characters; use at most "
              + MAX_CLIENT_ID);
    }
  }

  /** Refuses a will that could never be published, while the client can still be told. */
  private static void checkWill(ClientPacket.@Nullable Will will, Access access) {
    if (will != null) {
      try {
        TopicName.check(will.message().topic());
      } catch (BlipException.InvalidRequest e) {
        throw MalformedPacketException.of(
            ReasonCode.TOPIC_NAME_INVALID, "the will's topic: " + e.getMessage());
      }
      if (!Wills.isDropped(will)) {
        access.publish(will.message().topic());
        if (access.principal().isJwt()) {
          access.checkReplyTopic(MessageMapping.message(will.message(), null, 0));
        }
      }
    }
  }

  void acknowledge(
      ByteBuf out,
      ClientPacket.Connect connect,
      boolean present,
      int maxPacketBytes,
      int maxTopicAliases) {
    boolean keepAliveImposed = keepAliveSeconds != connect.keepAliveSeconds();
    PacketEncoder.connack(
        out,
        connect.version(),
        present,
        new PacketEncoder.Granted(
            shortened ? expirySeconds : -1,
            keepAliveImposed ? keepAliveSeconds : -1,
            assigned,
            PublishFlow.RECEIVE_MAXIMUM,
            maxTopicAliases,
            maxPacketBytes));
  }

  /** Translates the refusal of a login to the reason for CONNACK. */
  static MalformedPacketException refusal(ClientPacket.Credentials credentials, BlipException why) {
    String text = String.valueOf(why.getMessage());
    if (why instanceof BlipException.QueueFull) {
      return MalformedPacketException.of(ReasonCode.SERVER_BUSY, text);
    }
    if (why instanceof BlipException.ShuttingDown) {
      return MalformedPacketException.of(ReasonCode.SERVER_UNAVAILABLE, text);
    }
    return credentials.userName() == null && credentials.password() == null
        ? MalformedPacketException.of(
            ReasonCode.NOT_AUTHORIZED,
            "this server requires an API key as the password, or a user name and password")
        : MalformedPacketException.of(ReasonCode.BAD_USER_NAME_OR_PASSWORD, text);
  }

  /** Explains a refused login in the log, where its reason code would mislead. */
  static void explainUnknownLogin(
      Login login, BlipException why, GatewayServices services, ClientConnection client) {
    Authenticator authenticator = services.authenticator();
    String user = login.userName();
    if (why instanceof BlipException.ShuttingDown) {
      client.closing(Cause.TIMEOUT, String.valueOf(why.getMessage()));
    } else if (!authenticator.required()
        && !services.isJwt(login.key())
        && (user == null || !authenticator.users().has(user))) {
      client.closing(
          Cause.BAD_LOGIN,
          why.getMessage()
              + "; to admit empty and unknown logins, set ignore_unknown_logins = true in a"
              + " listener with anonymous = true");
    }
  }

  private static String newClientId() {
    return "blip-" + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
  }

  private static long expiry(ClientPacket.Connect connect, boolean five) {
    if (five) {
      return Math.max(0, connect.properties().sessionExpirySeconds());
    }
    return connect.cleanStart() ? 0 : Session.FOREVER;
  }

  /** Caps the keep alive. Only MQTT 5 lets the server override it [MQTT-3.2.2-21]. */
  private static int keepAlive(ClientPacket.Connect connect, MqttConfig config) {
    int asked = connect.keepAliveSeconds();
    if (config.maxKeepAlive().isZero()) {
      return asked;
    }
    int max = Math.clamp(config.maxKeepAlive().toSeconds(), 1, PacketDescriptor.MAX_FIELD);
    return asked == 0 ? max : Math.min(asked, max);
  }

  /** Returns the limits and options that the client has declared. */
  static Peer.Terms terms(ClientPacket.Connect connect) {
    Properties properties = connect.properties();
    long packetSize = properties.maximumPacketSize();
    return new Peer.Terms(
        connect.version(),
        properties.receiveMaximum() < 0 ? PacketDescriptor.MAX_FIELD : properties.receiveMaximum(),
        packetSize < 0 ? PacketDescriptor.MAX_LENGTH : packetSize,
        Math.max(0, properties.topicAliasMaximum()),
        properties.wantsProblemInformation(),
        connect.bridge());
  }
}
