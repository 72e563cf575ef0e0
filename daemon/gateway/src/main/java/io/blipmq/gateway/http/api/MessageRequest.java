package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.gateway.http.Request;
import io.blipmq.gateway.http.Values;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A message whose payload is the body of a request, and whose other parts are HTTP headers.
 * Stateless.
 */
final class MessageRequest {
  static final String KEY = "blipmq-key";
  static final String QOS = "blipmq-qos";
  static final String TTL = "blipmq-ttl-ms";
  static final String DELAY = "blipmq-delay-ms";
  static final String DELIVER_AT = "blipmq-deliver-at";
  static final String DEDUP_ID = "blipmq-dedup-id";
  static final String KEEP_RESULT = "blipmq-keep-result";

  /** The prefix of the HTTP headers that become message headers. Their names are in lower case. */
  static final String HEADER_PREFIX = "blipmq-header-";

  /** The message header for the payload's media type, which all protocols share. */
  static final String CONTENT_TYPE = "content-type";

  /** The message header for the payload's compression. */
  private static final String CONTENT_ENCODING = "content-encoding";

  /** The content type that curl sends by default, which is therefore ignored. */
  private static final String FORM = "application/x-www-form-urlencoded";

  private static final String PREFIX = "blipmq-";
  private static final Set<String> OF_MESSAGE =
      Set.of(KEY, QOS, TTL, DELAY, DELIVER_AT, DEDUP_ID, KEEP_RESULT);
  private static final Set<String> OF_PUBLISH =
      Set.of(PublishEndpoint.DURABILITY, PublishEndpoint.DEADLINE);

  private MessageRequest() {}

  static Message read(Request request) {
    Message.Builder message =
        Message.builder(request.body())
            .qos(QoS.of((int) number(request, QOS, 1, QoS.AT_LEAST_ONCE.level())))
            .ttlMillis(number(request, TTL, MessageJson.MAX_MILLIS, 0))
            .delayMillis(number(request, DELAY, MessageJson.MAX_MILLIS, 0));
    request.header(KEY).ifPresent(message::key);
    message.headers(headers(request));
    request.header(DEDUP_ID).ifPresent(message::dedupId);
    request.header(DELIVER_AT).ifPresent(time -> message.header(Message.DELIVER_AT, time));
    if (request.header(KEEP_RESULT).filter(value -> Values.flag(KEEP_RESULT, value)).isPresent()) {
      message.keepResult();
    }
    return message.build();
  }

  /**
   * Refuses unknown or inapplicable {@code Blipmq-} headers.
   *
   * @param batch whether the body holds messages with their own keys and headers
   */
  static void check(Request request, boolean batch) {
    for (Map.Entry<String, String> each : request.headers()) {
      String name = each.getKey().toLowerCase(Locale.ROOT);
      boolean known =
          !name.startsWith(PREFIX) || OF_PUBLISH.contains(name) || (!batch && isOfMessage(name));
      if (!known) {
        throw new BlipException.InvalidRequest(
            "header "
                + each.getKey()
                + (batch
                    ? " is not allowed for a batch; set the member in each line instead"
                    : " is not supported here"));
      }
    }
  }

  private static boolean isOfMessage(String name) {
    return OF_MESSAGE.contains(name) || name.startsWith(HEADER_PREFIX);
  }

  static long number(Request request, String name, long most, long otherwise) {
    return request.header(name).map(value -> Values.number(name, value, 0, most)).orElse(otherwise);
  }

  private static Headers headers(Request request) {
    Headers headers = Headers.empty();
    String type = request.header(CONTENT_TYPE).orElse(FORM);
    if (!type.toLowerCase(Locale.ROOT).startsWith(FORM)) {
      headers = headers.with(CONTENT_TYPE, type);
    }
    Optional<String> packed = request.header(CONTENT_ENCODING);
    if (packed.isPresent()) {
      headers = headers.with(CONTENT_ENCODING, packed.get());
    }
    for (Map.Entry<String, String> each : request.headers()) {
      String name = each.getKey().toLowerCase(Locale.ROOT);
      if (name.startsWith(HEADER_PREFIX)) {
        String own = name.substring(HEADER_PREFIX.length());
        if (headers.getOrNull(own) != null) {
          throw new BlipException.InvalidRequest("header " + own + " is given twice");
        }
        headers = headers.with(own, request.header(each.getKey()).orElse(""));
      }
    }
    return headers;
  }
}
