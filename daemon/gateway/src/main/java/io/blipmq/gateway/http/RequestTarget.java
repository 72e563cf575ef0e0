package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import java.util.ArrayList;
import java.util.List;

/**
 * A request's path and query. The path is split at its slashes before it is decoded, so a topic's
 * own slashes are written as {@code %2F}. Immutable.
 */
public record RequestTarget(List<String> segments, Query query) {
  /** The target of a request that is refused before its target is parsed. */
  static final RequestTarget NONE = new RequestTarget(List.of(), Query.parse(""));

  private static final int MAX_SEGMENTS = 16;

  public RequestTarget {
    segments = List.copyOf(segments);
  }

  /**
   * Browsers and proxies remove the segments {@code .} and {@code ..} from a path, even if they are
   * percent-encoded. These two names are therefore written with a plus in front.
   */
  public static String protectDots(String segment) {
    return segment.equals(".") || segment.equals("..") ? "+" + segment : segment;
  }

  /**
   * Reads a request target in origin form or, as a proxy sends it, in absolute form [RFC 9112 3.2].
   *
   * @throws BlipException.InvalidRequest if it is neither
   */
  static RequestTarget parse(String target) {
    String origin = target;
    int scheme = target.indexOf("://");
    if (!target.startsWith("/") && scheme > 0) {
      int slash = target.indexOf('/', scheme + "://".length());
      origin = slash < 0 ? "/" : target.substring(slash);
    }
    if (!origin.startsWith("/")) {
      throw new BlipException.InvalidRequest("the request target is not a path; begin it with /");
    }
    int question = origin.indexOf('?');
    String path = question < 0 ? origin : origin.substring(0, question);
    List<String> segments = new ArrayList<>();
    for (String raw : path.substring(1).split("/", -1)) {
      if (segments.size() == MAX_SEGMENTS) {
        throw new BlipException.InvalidRequest(
            "more than "
                + MAX_SEGMENTS
                + " parts in the path; write a topic's own / as %2F: a%2Fb");
      }
      segments.add(decode(raw));
    }
    return new RequestTarget(
        segments, Query.parse(question < 0 ? "" : origin.substring(question + 1)));
  }

  /**
   * After the prefix {@code +~}, a tilde stands for the percent sign, so that no proxy decodes the
   * name.
   */
  private static String decode(String raw) {
    if (raw.equals("+.") || raw.equals("+..")) {
      return raw.substring(1);
    }
    return Percent.decode(raw.startsWith("+~") ? raw.substring(2).replace('~', '%') : raw, false);
  }
}
