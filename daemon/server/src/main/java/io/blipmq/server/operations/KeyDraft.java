package io.blipmq.server.operations;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.gateway.connection.auth.GroupPattern;
import io.blipmq.gateway.connection.auth.LoginPolicy;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.http.Json;
import io.blipmq.wire.JsonWriter;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** An API key's fields as read from JSON, either from a request or from the table. One thread. */
final class KeyDraft {
  private static final int MAX_PATTERNS = 100;

  /** The version of a stored key that has {@code groups}. A plain key is stored without one. */
  private static final String WITH_GROUPS = "2";

  /** The version of a stored key that has a {@link LoginPolicy}, with or without groups. */
  private static final String WITH_POLICY = "3";

  String name = "";

  /** The key's digest in hexadecimal; empty in a request. */
  String digest = "";

  private List<String> publish = List.of();
  private List<String> subscribe = List.of();
  private List<String> groups = List.of("*");
  private boolean manage;
  private boolean watch;
  private int messagesPerSecond;
  private int bytesPerSecond;
  private int connections;
  private boolean addsSender;

  private KeyDraft() {}

  /** Parses a request's body. */
  static KeyDraft of(byte[] body) {
    KeyDraft draft = new KeyDraft();
    Json.object("the body", body, 0, body.length, draft::member);
    return draft;
  }

  /** Parses an entry of the table. */
  static KeyDraft of(String name, Message value) {
    KeyDraft draft = new KeyDraft();
    byte[] text = value.payload();
    Json.object(
        "API key " + name,
        text,
        0,
        text.length,
        (member, json) -> {
          if (member.equals("digest")) {
            draft.digest = Json.string(member, json);
            return true;
          }
          return member.equals("version")
              ? List.of(WITH_GROUPS, WITH_POLICY).contains(Json.string(member, json))
              : draft.member(member, json);
        });
    return draft;
  }

  Permissions permissions() {
    return Permissions.of(publish, subscribe, manage)
        .withWatch(watch)
        .withPolicy(new LoginPolicy(messagesPerSecond, bytesPerSecond, connections, addsSender))
        .withGroups(groups.stream().map(GroupPattern::of).toList());
  }

  private boolean member(String member, JsonParser json) {
    switch (member) {
      case "name" -> name = Json.string(member, json);
      case "publish" -> publish = patterns(member, json);
      case "subscribe" -> subscribe = patterns(member, json);
      case "groups" -> groups = patterns(member, json);
      case "manage" -> manage = truth(member, json);
      case "watch" -> watch = truth(member, json);
      case LoginPolicy.MESSAGES -> messagesPerSecond = limit(member, json);
      case LoginPolicy.BYTES -> bytesPerSecond = limit(member, json);
      case LoginPolicy.CONNECTIONS -> connections = limit(member, json);
      case LoginPolicy.SENDER -> addsSender = truth(member, json);
      default -> {
        return false;
      }
    }
    return true;
  }

  private static int limit(String member, JsonParser json) {
    if (json.currentToken() != JsonToken.VALUE_NUMBER_INT
        || json.getNumberType() != JsonParser.NumberType.INT
        || json.getIntValue() < 0) {
      throw new BlipException.InvalidRequest(
          member + " must be an integer from 1 to " + LoginPolicy.MAX + ", or 0 for no limit");
    }
    return json.getIntValue();
  }

  private static boolean truth(String member, JsonParser json) {
    if (json.currentToken() != JsonToken.VALUE_TRUE
        && json.currentToken() != JsonToken.VALUE_FALSE) {
      throw new BlipException.InvalidRequest(member + " must be true or false");
    }
    return json.currentToken() == JsonToken.VALUE_TRUE;
  }

  private static List<String> patterns(String member, JsonParser json) {
    List<String> patterns = new ArrayList<>();
    if (json.currentToken() != JsonToken.START_ARRAY) {
      throw new BlipException.InvalidRequest(
          member
              + " must be a list of patterns, such as [\""
              + (member.equals("groups") ? "billing-*" : "sensors/#")
              + "\"]");
    }
    while (json.nextToken() != JsonToken.END_ARRAY) {
      if (patterns.size() == MAX_PATTERNS) {
        throw new BlipException.InvalidRequest(
            member + " has more than " + MAX_PATTERNS + " patterns");
      }
      patterns.add(Json.string(member, json));
    }
    return patterns;
  }

  /** Writes a key's permissions as members of an object. */
  static JsonWriter write(JsonWriter json, Permissions permissions) {
    return writeShared(json, permissions).name("watch").value(permissions.mayWatch());
  }

  /** Writes the permissions that the stored form of a key has in its JSON. */
  static JsonWriter writeStored(JsonWriter json, Permissions permissions) {
    if (!permissions.policy().equals(LoginPolicy.NONE)) {
      json.name("version").value(WITH_POLICY);
    } else if (permissions.limitsGroups()) {
      json.name("version").value(WITH_GROUPS);
    }
    return writeShared(json, permissions);
  }

  private static void writeLimit(JsonWriter json, String member, long limit) {
    if (limit != 0) {
      json.name(member).value(limit);
    }
  }

  private static JsonWriter writeShared(JsonWriter json, Permissions permissions) {
    LoginPolicy policy = permissions.policy();
    writeLimit(json, LoginPolicy.MESSAGES, policy.messagesPerSecond());
    writeLimit(json, LoginPolicy.BYTES, policy.bytesPerSecond());
    writeLimit(json, LoginPolicy.CONNECTIONS, policy.connections());
    if (policy.addsSender()) {
      json.name(LoginPolicy.SENDER).value(true);
    }
    if (permissions.limitsGroups()) {
      json.name("groups").beginArray();
      permissions.groups().forEach(pattern -> json.value(pattern.text()));
      json.endArray();
    }
    json.name("publish").beginArray();
    permissions.publish().forEach(json::value);
    json.endArray().name("subscribe").beginArray();
    permissions.subscribe().forEach(json::value);
    return json.endArray().name("manage").value(permissions.mayManage());
  }
}
