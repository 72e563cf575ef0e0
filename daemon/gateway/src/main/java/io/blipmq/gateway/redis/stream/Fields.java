package io.blipmq.gateway.redis.stream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.Headers;
import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.topic.Publication;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RespWriter;
import io.blipmq.wire.JsonWriter;
import io.blipmq.wire.Wtf8;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;

/**
 * Maps the fields of an entry to a message and back. Stateless.
 *
 * <p>A single field's value is the payload. Several fields become a JSON object, or a RESP array if
 * JSON cannot hold them. Any publisher can set the headers that name the encoding, so a payload
 * that does not match them is shown like any other message.
 */
final class Fields {
  private static final String NAME_HEADER = "redis-field";
  private static final String FORMAT_HEADER = "redis-fields";
  private static final String JSON = "json";
  private static final String RESP = "resp";
  private static final Headers JSON_HEADERS = Headers.empty().with(FORMAT_HEADER, JSON);
  private static final Headers RESP_HEADERS = Headers.empty().with(FORMAT_HEADER, RESP);
  private static final byte[] SENDER = Message.SENDER.getBytes(UTF_8);
  private static final byte[] PAYLOAD = "payload".getBytes(US_ASCII);
  private static final byte[] OPEN = "{\"".getBytes(US_ASCII);
  private static final byte[] COLON = "\":\"".getBytes(US_ASCII);
  private static final byte[] COMMA = "\",\"".getBytes(US_ASCII);
  private static final byte[] CLOSE = "\"}".getBytes(US_ASCII);
  private static final byte[] CRLF = "\r\n".getBytes(US_ASCII);

  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNameLength(Integer.MAX_VALUE)
                  .maxStringLength(Integer.MAX_VALUE)
                  .build())
          .build();

  private Fields() {}

  /** Returns the message for the field names and values that start at argument {@code first}. */
  static Message message(Arguments args, int first) {
    byte[] name = args.bytes(first);
    if (args.size() - first == 2 && isUtf8(name)) {
      Message.Builder message = Message.builder(args.bytes(first + 1));
      return Arrays.equals(name, PAYLOAD)
          ? message.build()
          : message.header(NAME_HEADER, new String(name, UTF_8)).build();
    }
    return fitsJson(args, first)
        ? Message.builder(json(args, first)).headers(JSON_HEADERS).build()
        : Message.builder(resp(args, first)).headers(RESP_HEADERS).build();
  }

  private static boolean fitsJson(Arguments args, int first) {
    Set<ByteBuffer> names = new HashSet<>();
    for (int i = first; i < args.size(); i += 2) {
      byte[] name = args.bytes(i);
      if (!isUtf8(name) || !isUtf8(args.bytes(i + 1)) || !names.add(ByteBuffer.wrap(name))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isUtf8(byte[] bytes) {
    for (int at = 0; at < bytes.length; ) {
      int size = bytes[at] >= 0 ? 1 : Wtf8.sequence(bytes, at, bytes.length);
      if (size == 0 || (size > 1 && Wtf8.isSurrogate(bytes, at, size))) {
        return false;
      }
      at += size;
    }
    return true;
  }

  private static byte[] json(Arguments args, int first) {
    JsonWriter json = new JsonWriter();
    for (int i = first; i < args.size(); i++) {
      json.raw(i == first ? OPEN : (i - first) % 2 == 1 ? COLON : COMMA);
      json.text(args.bytes(i), 0, args.bytes(i).length);
    }
    byte[] payload = new byte[json.raw(CLOSE).size()];
    json.view().get(payload);
    return payload;
  }

  private static byte[] resp(Arguments args, int first) {
    var payload = new ByteArrayOutputStream();
    payload.writeBytes(("*" + (args.size() - first) + "\r\n").getBytes(US_ASCII));
    for (int i = first; i < args.size(); i++) {
      payload.writeBytes(("$" + args.bytes(i).length + "\r\n").getBytes(US_ASCII));
      payload.writeBytes(args.bytes(i));
      payload.writeBytes(CRLF);
    }
    return payload.toByteArray();
  }

  /** Writes a message as an array of names and values: its fields, its key and its headers. */
  static void write(Message message, RespWriter out) {
    Headers headers =
        message
            .headers()
            .without(Publication.ONLY_FOR)
            .without(DeadLetters.RESENT_FROM)
            .without(JobId.HEADER)
            .without(JobId.NONCE);
    List<byte[]> fields =
        switch (String.valueOf(headers.getOrNull(FORMAT_HEADER))) {
          case JSON -> fromJson(message.payload());
          case RESP -> fromResp(message.buffer());
          default -> null;
        };
    fields = fields == null ? null : withoutSender(fields);
    String name = headers.getOrNull(NAME_HEADER);
    name = Message.SENDER.equals(name) ? null : name;
    headers = headers.without(fields == null ? NAME_HEADER : FORMAT_HEADER);
    String key = message.keyOrNull();
    out.array((fields == null ? 2 : fields.size()) + (key == null ? 0 : 2) + 2 * headers.size());
    if (fields == null) {
      out.bulk(name == null ? PAYLOAD : name.getBytes(UTF_8)).bulk(message);
    } else {
      fields.forEach(out::bulk);
    }
    if (key != null) {
      out.bulk("blip-key").bulk(key);
    }
    for (int i = 0; i < headers.size(); i++) {
      out.bulk(headers.name(i)).bulk(headers.value(i));
    }
  }

  /** Leaves out the fields that would pass for the header that only the broker sets. */
  private static List<byte[]> withoutSender(List<byte[]> fields) {
    for (int i = fields.size() - 2; i >= 0; i -= 2) {
      if (Arrays.equals(fields.get(i), SENDER)) {
        fields.subList(i, i + 2).clear();
      }
    }
    return fields;
  }

  /** Decodes a JSON object of strings; returns null for any other payload. */
  private static @Nullable List<byte[]> fromJson(byte[] payload) {
    List<byte[]> fields = new ArrayList<>();
    try (JsonParser json =
        FACTORY.createParser(ObjectReadContext.empty(), new String(payload, UTF_8))) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        return null;
      }
      while (json.nextToken() == JsonToken.PROPERTY_NAME) {
        fields.add(json.currentName().getBytes(UTF_8));
        if (json.nextToken() != JsonToken.VALUE_STRING) {
          return null;
        }
        fields.add(json.getString().getBytes(UTF_8));
      }
      return fields.isEmpty() || json.nextToken() != null ? null : fields;
    } catch (JacksonException e) {
      return null;
    }
  }

  /** Decodes a RESP array of an even number of strings; returns null for any other payload. */
  private static @Nullable List<byte[]> fromResp(ByteBuffer payload) {
    int count = length(payload, '*');
    List<byte[]> fields = new ArrayList<>();
    while (fields.size() < count) {
      int length = length(payload, '$');
      if (length < 0) {
        return null;
      }
      byte[] field = new byte[length];
      if (!skip(payload.get(field), '\r') || !skip(payload, '\n')) {
        return null;
      }
      fields.add(field);
    }
    return count > 0 && count % 2 == 0 && !payload.hasRemaining() ? fields : null;
  }

  /** Reads a length line; negative if it is invalid or exceeds the remaining bytes. */
  private static int length(ByteBuffer payload, char type) {
    if (!skip(payload, type)) {
      return -1;
    }
    long length = 0;
    while (payload.hasRemaining() && !skip(payload, '\r')) {
      int digit = payload.get() - '0';
      length = 10 * length + digit;
      if (digit < 0 || digit > 9 || length > payload.remaining()) {
        return -1;
      }
    }
    return skip(payload, '\n') && length <= payload.remaining() ? (int) length : -1;
  }

  private static boolean skip(ByteBuffer payload, char expected) {
    boolean there = payload.hasRemaining() && payload.get(payload.position()) == expected;
    payload.position(payload.position() + (there ? 1 : 0));
    return there;
  }
}
