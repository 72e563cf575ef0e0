package io.blipmq.connectors.webhook;

import io.blipmq.api.Delivery;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Locale;
import java.util.stream.Collectors;

/** Encodes a message as an HTTP request. Stateless. */
final class WebhookRequest {
  /** This message header becomes the request's own {@code Content-Type}. */
  private static final String CONTENT_TYPE = "content-type";

  private static final int ID_BYTES = 16;

  private WebhookRequest() {}

  static byte[] of(Endpoint endpoint, Delivery delivery, long seconds) {
    byte[] payload = delivery.payload();
    String id = id(delivery);
    StringBuilder head = new StringBuilder(512);
    URI url = URI.create(endpoint.url().toASCIIString());
    head.append("POST ").append(url.getRawPath().isEmpty() ? "/" : url.getRawPath());
    head.append(url.getRawQuery() == null ? "" : "?" + url.getRawQuery()).append(" HTTP/1.1\r\n");
    line(head, "Host", Endpoint.authority(endpoint.url()).toString());
    line(head, "Connection", "close");
    line(head, "Content-Length", Integer.toString(payload.length));
    Headers own = delivery.headers();
    String type =
        own.get(CONTENT_TYPE).filter(HttpText::isValue).orElseGet(() -> ContentTypes.of(payload));
    unlessConfigured(head, endpoint, "User-Agent", "BlipMQ");
    unlessConfigured(head, endpoint, "Content-Type", type);
    own.get("content-encoding")
        .filter(HttpText::isValue)
        .ifPresent(coding -> unlessConfigured(head, endpoint, "Content-Encoding", coding));
    line(head, "webhook-id", id);
    line(head, "webhook-timestamp", Long.toString(seconds));
    if (!endpoint.keys().isEmpty()) {
      line(
          head,
          "webhook-signature",
          endpoint.keys().stream()
              .map(key -> key.sign(id, seconds, payload))
              .collect(Collectors.joining(" ")));
    }
    message(head, delivery);
    endpoint.headers().forEach((name, value) -> line(head, name, value));
    ByteArrayOutputStream request = new ByteArrayOutputStream(head.length() + payload.length + 2);
    request.writeBytes(head.append("\r\n").toString().getBytes(StandardCharsets.US_ASCII));
    request.writeBytes(payload);
    return request.toByteArray();
  }

  /** Writes the message's metadata, with the header names that publishing over HTTP uses. */
  private static void message(StringBuilder head, Delivery delivery) {
    Message message = delivery.message();
    line(head, "Blipmq-Topic", encoded(delivery.topic()));
    String key = message.keyOrNull();
    if (key != null) {
      line(head, "Blipmq-Key", encoded(key));
    }
    Headers headers = message.headers();
    for (int i = 0; i < headers.size(); i++) {
      String name = headers.name(i);
      if (HttpText.isName(name) && !name.equals(CONTENT_TYPE)) {
        line(head, "Blipmq-Header-" + name, encoded(headers.value(i)));
      }
    }
  }

  private static void unlessConfigured(
      StringBuilder head, Endpoint endpoint, String name, String value) {
    if (endpoint.headers().keySet().stream().noneMatch(name::equalsIgnoreCase)) {
      line(head, name, value);
    }
  }

  private static void line(StringBuilder head, String name, String value) {
    head.append(name).append(": ").append(value).append("\r\n");
  }

  /** Percent-encodes {@code %} and the characters that a header cannot contain. */
  private static String encoded(String text) {
    if (HttpText.isValue(text) && text.indexOf('%') < 0) {
      return text;
    }
    StringBuilder encoded = new StringBuilder();
    for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
      if (b >= ' ' && b < 0x7F && b != '%') {
        encoded.append((char) b);
      } else {
        encoded.append('%').append(HexFormat.of().withUpperCase().toHexDigits(b));
      }
    }
    return encoded.toString();
  }

  /**
   * Returns an id that is the same for every attempt, and unique to the message even if the topic
   * is deleted and its offsets start again.
   */
  private static String id(Delivery delivery) {
    String place =
        String.format(
            Locale.ROOT,
            "%s\0%d\0%d\0%d",
            delivery.topic(),
            delivery.partition(),
            delivery.offset(),
            delivery.message().createdMillis());
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-256").digest(place.getBytes(StandardCharsets.UTF_8));
      return "msg_" + HexFormat.of().formatHex(digest, 0, ID_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM must support SHA-256", e);
    }
  }
}
