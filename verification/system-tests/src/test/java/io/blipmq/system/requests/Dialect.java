package io.blipmq.system.requests;

import java.io.IOException;
import java.util.List;
import java.util.Set;

/** Turns the rows of one protocol into bytes, with one character per byte. */
interface Dialect {
  /** Returns the name of the resource with the rows. */
  String table();

  /** Asks the product which operations it has. */
  Set<String> offered(SmallBroker broker) throws Exception;

  /** Returns whether a request of the table is such an operation. */
  boolean sends(String request, String operation);

  /** Logs in, unless the first request of the row does that itself. */
  void logIn(Peer peer, Key key, String firstRequest) throws IOException;

  String encode(List<String> words, Key key);

  /** Sends requests, and returns once the broker has handled them or closed the connection. */
  void exchange(Peer peer, List<String> encoded) throws IOException;

  /** Returns false for a protocol without logins, which is served on the anonymous listener. */
  default boolean carriesKeys() {
    return true;
  }
}
