package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.Headers;
import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Requester;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.Lease;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.http.Json;
import io.blipmq.wire.JsonWriter;
import io.blipmq.wire.Wtf8;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Converts a message to and from the JSON object that the command line also writes. The payload is
 * text if it is valid UTF-8, and base64 otherwise. Stateless.
 */
final class MessageJson {
  static final String UTF_8 = "utf-8";
  static final String BASE64 = "base64";
  static final long MAX_MILLIS = 1L << 53;

  /** The members that describe where and how an exported message was stored or delivered. */
  private static final Set<String> OF_EXPORT =
      Set.of(
          "topic",
          "partition",
          "attempt",
          "failures",
          "receipt",
          "id",
          "job_id",
          "created",
          "retained");

  private MessageJson() {}

  /** Where and how a message was delivered. */
  record Place(String topic, int partition, long offset, int attempt, QoS qos) {
    Place(DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
      this(cursor.topicOf(message), cursor.partitionIndex(), offset, attempt, qos);
    }
  }

  /**
   * Writes a delivery.
   *
   * @param receipt the receipt that settles it; null if it needs no settlement
   * @param payload whether the caller may see payloads; those of the broker's own events are always
   *     shown
   */
  static void write(
      JsonWriter json, Place place, @Nullable String receipt, Message message, boolean payload) {
    writeMembers(json.beginObject(), place, receipt, message, payload);
    json.endObject();
  }

  /** Writes a group's delivery. A repeated one also says how many attempts have failed. */
  static void writeLeased(JsonWriter json, Lease lease, @Nullable String receipt, boolean payload) {
    QoS qos = lease.needsSettling() ? QoS.AT_LEAST_ONCE : QoS.AT_MOST_ONCE;
    Place place = new Place(lease.topic(), lease.partition(), lease.offset(), lease.attempt(), qos);
    writeMembers(json.beginObject(), place, receipt, lease.message(), payload);
    if (lease.attempt() > 1) {
      json.name("failures").value(lease.failures());
    }
    json.endObject();
  }

  /** Writes a topic's retained message, marked as such. */
  static void writeRetained(JsonWriter json, Place place, Message message, boolean payload) {
    writeMembers(json.beginObject(), place, null, message, payload);
    json.name("retained").value(true).endObject();
  }

  private static void writeMembers(
      JsonWriter json, Place place, @Nullable String receipt, Message message, boolean payload) {
    json.name("topic").value(place.topic());
    json.name("partition").value(place.partition());
    json.name("offset").value(place.offset());
    json.name("attempt").value(place.attempt());
    json.name("qos").value(place.qos().level());
    if (receipt != null) {
      json.name("receipt").value(receipt);
      json.name("id").value(JobId.of(message, place.partition(), place.offset()).text());
    }
    String jobId = place.topic().startsWith(DeadLetters.PREFIX) ? DeadLetters.jobId(message) : "";
    if (!jobId.isEmpty()) {
      json.name("job_id").value(jobId);
    }
    json.message(message);
    // A responder gives its reply the time to live of the request.
    if (message.ttlMillis() > 0 && message.headers().get(Requester.RESPONSE_TOPIC).isPresent()) {
      json.name("ttl_ms").value(message.ttlMillis());
    }
    if (payload || place.topic().startsWith("$SYS/")) {
      message.readPayload(json::payload);
    }
  }

  /**
   * Writes the members of a listed message, as far as the caller may see them. The payload needs
   * the permission to read the topic; for the key and the headers, the permission to manage is
   * enough.
   */
  static void writeListed(JsonWriter json, String topic, Message message, int size, Access access) {
    if (seesKeys(topic, access)) {
      json.message(message);
    } else {
      json.name("created").value(message.created().toString());
    }
    json.name("bytes").value(size);
    if (access.reads(topic) && access.principal().payloads()) {
      message.readPayload(json::payload);
    }
  }

  /** Whether the caller may see the keys and headers of a topic's messages. */
  private static boolean seesKeys(String topic, Access access) {
    return access.reads(topic) || access.principal().permissions().mayManage();
  }

  /**
   * Reads a message to be published.
   *
   * @param what its name in error messages
   */
  static Message read(String what, byte[] bytes, int from, int length, int maxMessageBytes) {
    Draft draft = new Draft(maxMessageBytes);
    try {
      Json.object("the message", bytes, from, length, Json.skipNull(draft::memberOfLine));
      return draft.message("the message");
    } catch (BlipException e) {
      throw BlipException.of(e.code(), what + ": " + e.getMessage());
    }
  }

  /** Reads the parser's current value as a message to be published. */
  static Message read(String name, JsonParser json, int maxMessageBytes) {
    if (json.currentToken() != JsonToken.START_OBJECT) {
      throw new BlipException.InvalidRequest(name + " is not an object; write {\"payload\":\"…\"}");
    }
    Draft draft = new Draft(maxMessageBytes);
    Json.members(name, json, Json.skipNull(draft::member));
    return draft.message(name);
  }

  /** A message to be published, and its topic. */
  record Addressed(String topic, Message message) {}

  /** Reads a message that names its topic. */
  static Addressed readAddressed(byte[] bytes, int from, int length, int maxMessageBytes) {
    Draft draft = new Draft(maxMessageBytes);
    draft.failsAlone = true;
    Json.object("the message", bytes, from, length, Json.skipNull(draft::memberOrTopic));
    if (draft.topic == null) {
      throw new BlipException.InvalidRequest("the message has no topic");
    }
    return new Addressed(draft.topic, draft.message("the message"));
  }

  /** A message that is being parsed. Used by one thread. */
  private static final class Draft {
    private final int maxMessageBytes;
    private @Nullable String topic;
    private @Nullable String payload;
    private String encoding = UTF_8;
    private @Nullable String key;
    private Headers headers = Headers.empty();
    private QoS qos = QoS.AT_LEAST_ONCE;
    private long ttlMillis;
    private long delayMillis;

    /** Whether the line has an offset, a due time or a time of receipt, like an exported one. */
    private boolean exported;

    private @Nullable String due;
    private @Nullable String skipped;

    /**
     * Whether an error affects only this message. Otherwise a long key or header is left to the
     * topic, which may still store the other messages of the batch.
     */
    private boolean failsAlone;

    Draft(int maxMessageBytes) {
      this.maxMessageBytes = maxMessageBytes;
    }

    boolean memberOrTopic(String name, JsonParser json) {
      checkLength(name, json);
      if (!name.equals("topic")) {
        return memberOfLine(name, json);
      }
      topic = Json.string(name, json);
      if (Wtf8.hasLoneSurrogate(topic)) {
        throw new BlipException.InvalidRequest(
            "topic has an unpaired surrogate; use valid Unicode");
      }
      return true;
    }

    /** Reads a member of a batch's line, which may come from an export. */
    boolean memberOfLine(String name, JsonParser json) {
      if (name.equals("due")) {
        exported = true;
        due = string(name, json);
      } else if (name.equals("offset")) {
        exported = true;
        var ignored = Json.number(name, json, -1, Long.MAX_VALUE);
      } else if (name.equals("received")) {
        exported = true;
        json.skipChildren();
      } else if (OF_EXPORT.contains(name)) {
        skipped = name;
        json.skipChildren();
      } else {
        return member(name, json);
      }
      return true;
    }

    boolean member(String name, JsonParser json) {
      switch (name) {
        case "payload" -> payload = string(name, json);
        case "encoding" -> encoding = string(name, json);
        case "key" -> key = keyOrHeader(name, json);
        case "headers" -> headers = headers(json);
        case "qos" -> qos = QoS.of((int) Json.number(name, json, 0, 1));
        case "ttl_ms" -> ttlMillis = Json.number(name, json, 0, MAX_MILLIS);
        case "delay_ms" -> delayMillis = Json.number(name, json, 0, MAX_MILLIS);
        default -> {
          return false;
        }
      }
      return true;
    }

    private String string(String name, JsonParser json) {
      checkLength(name, json);
      return Json.anyString(name, json);
    }

    /**
     * The topic is certain to refuse an oversized key or header, and needs only its size for that.
     * So a huge one becomes filler of the same size in UTF-8, which takes far less memory.
     */
    private String keyOrHeader(String name, JsonParser json) {
      if (!Json.isHuge(json) || !isOversized(json)) {
        return Json.anyString(name, json);
      }
      int[] bytes = {0};
      Json.forEachChar(json, each -> bytes[0] += utf8Bytes((char) each));
      return "x".repeat(bytes[0]);
    }

    private static int utf8Bytes(char each) {
      if (each < 0x80) {
        return 1;
      }
      return each < 0x800 || Character.isSurrogate(each) ? 2 : 3;
    }

    private boolean isOversized(JsonParser json) {
      long maxChars = 2L * Math.max(maxMessageBytes, 1 << 20);
      return json.currentToken() == JsonToken.VALUE_STRING && json.getStringLength() > maxChars;
    }

    /**
     * Refuses a string that is longer than any valid member, even in base64. Copying it out of the
     * parser would take several times its size.
     */
    private void checkLength(String name, JsonParser json) {
      if (isOversized(json)) {
        throw new BlipException.TooLarge(
            "%s has %s characters, far more than a message can hold (limit %s bytes); split it"
                .formatted(name, json.getStringLength(), maxMessageBytes));
      }
    }

    private Headers headers(JsonParser json) {
      if (json.currentToken() != JsonToken.START_OBJECT) {
        throw new BlipException.InvalidRequest("headers is not an object");
      }
      List<String> pairs = new ArrayList<>();
      Json.members(
          "headers",
          json,
          Json.skipNull((name, value) -> {
            if (pairs.size() >= 2 * Headers.MAX_COUNT) {
              throw new BlipException.InvalidRequest(
                  "a message has at most " + Headers.MAX_COUNT + " headers");
            }
            pairs.add(name);
            String what = "header " + name;
            pairs.add(failsAlone ? string(what, value) : keyOrHeader(what, value));
            return true;
          }));
      return Headers.ofPairs(pairs.toArray(String[]::new));
    }

    Message message(String what) {
      String text = payload;
      if (text == null) {
        throw new BlipException.InvalidRequest(what + " has no payload");
      }
      if (skipped != null && !exported) {
        throw new BlipException.InvalidRequest(what + " has an unknown member \"" + skipped + "\"");
      }
      return Message.builder(bytes(what, text))
          .key(key)
          .headers(due == null ? headers : headers.with(Message.DELIVER_AT, due))
          // An export shows the QoS of the delivery, which is 0 for a read without a group.
          .qos(exported ? QoS.AT_LEAST_ONCE : qos)
          .ttlMillis(ttlMillis)
          .delayMillis(delayMillis)
          .build();
    }

    private byte[] bytes(String what, String text) {
      switch (encoding) {
        case UTF_8 -> {
          return text.getBytes(StandardCharsets.UTF_8);
        }
        case BASE64 -> {
          try {
            return Base64.getDecoder().decode(text);
          } catch (IllegalArgumentException e) {
            throw new BlipException.InvalidRequest(
                what + " has a payload that is not valid base64");
          }
        }
        default ->
            throw new BlipException.InvalidRequest(
                what + " has the encoding \"" + encoding + "\"; use utf-8 or base64");
      }
    }
  }
}
