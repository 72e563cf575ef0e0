package io.blipmq.gateway.mqtt.packet;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The properties of an MQTT 5 packet. A missing one is null or {@link #ABSENT}. Filled by the
 * decoder, and read-only afterwards.
 */
public final class Properties {
  /** The value of a missing numeric property. */
  public static final int ABSENT = -1;

  public static final Properties NONE = new Properties();

  int payloadFormat = ABSENT;
  long messageExpirySeconds = ABSENT;
  @Nullable String contentType;
  @Nullable String responseTopic;
  byte @Nullable [] correlationData;
  int subscriptionIdentifier = ABSENT;
  long sessionExpirySeconds = ABSENT;
  @Nullable String authenticationMethod;
  byte @Nullable [] authenticationData;
  int requestProblemInformation = ABSENT;
  long willDelaySeconds = ABSENT;
  int requestResponseInformation = ABSENT;
  @Nullable String reasonString;
  int receiveMaximum = ABSENT;
  int topicAliasMaximum = ABSENT;
  int topicAlias = ABSENT;
  long maximumPacketSize = ABSENT;
  private @Nullable List<String> userProperties;

  Properties() {}

  void addUserProperty(String name, String value) {
    if (userProperties == null) {
      userProperties = new ArrayList<>(4);
    }
    userProperties.add(name);
    userProperties.add(value);
  }

  public int payloadFormat() {
    return payloadFormat;
  }

  public long messageExpirySeconds() {
    return messageExpirySeconds;
  }

  public @Nullable String contentType() {
    return contentType;
  }

  public @Nullable String responseTopic() {
    return responseTopic;
  }

  public byte @Nullable [] correlationData() {
    return correlationData;
  }

  /** Returns a value from 1 to 268,435,455, if present. */
  public int subscriptionIdentifier() {
    return subscriptionIdentifier;
  }

  /** Returns the interval; 4,294,967,295 means that the session never expires. */
  public long sessionExpirySeconds() {
    return sessionExpirySeconds;
  }

  public @Nullable String authenticationMethod() {
    return authenticationMethod;
  }

  /** Whether the client wants reason strings in packets other than CONNACK and DISCONNECT. */
  public boolean wantsProblemInformation() {
    return requestProblemInformation == 1;
  }

  public long willDelaySeconds() {
    return willDelaySeconds;
  }

  /** 1 to 65,535. */
  public int receiveMaximum() {
    return receiveMaximum;
  }

  public int topicAliasMaximum() {
    return topicAliasMaximum;
  }

  /** 1 to 65,535. */
  public int topicAlias() {
    return topicAlias;
  }

  /** At least 1. */
  public long maximumPacketSize() {
    return maximumPacketSize;
  }

  /** Returns alternating names and values, in their original order. */
  public List<String> userProperties() {
    return userProperties == null ? List.of() : userProperties;
  }
}
