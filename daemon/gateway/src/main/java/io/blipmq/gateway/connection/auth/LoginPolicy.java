package io.blipmq.gateway.connection.auth;

/**
 * The limits of a login, and whether its messages name it. All connections of a login share its
 * limits. A limit of 0 is none.
 *
 * @param addsSender whether each message gets the header {@link io.blipmq.api.Message#SENDER}
 */
public record LoginPolicy(
    long messagesPerSecond, long bytesPerSecond, int connections, boolean addsSender) {
  public static final LoginPolicy NONE = new LoginPolicy(0, 0, 0, false);

  /** The highest value of each limit. */
  public static final int MAX = Integer.MAX_VALUE;

  // The names of the fields, in the configuration and in JSON.

  public static final String MESSAGES = "max_messages_per_second";
  public static final String BYTES = "max_bytes_per_second";
  public static final String CONNECTIONS = "max_connections";
  public static final String SENDER = "add_sender";

  public boolean limitsRate() {
    return messagesPerSecond != 0 || bytesPerSecond != 0;
  }

  public boolean limitsAnything() {
    return limitsRate() || connections != 0;
  }

  /** Returns a copy with only the limits on rates. */
  public LoginPolicy rates() {
    return new LoginPolicy(messagesPerSecond, bytesPerSecond, 0, false);
  }

  /** Returns the policy of a token with two roles: of each limit, the highest that one sets. */
  public LoginPolicy merge(LoginPolicy other) {
    return new LoginPolicy(
        Math.max(messagesPerSecond, other.messagesPerSecond),
        Math.max(bytesPerSecond, other.bytesPerSecond),
        Math.max(connections, other.connections),
        addsSender || other.addsSender);
  }

  /**
   * Returns the end of a description of permissions. It is empty for {@link #NONE}, so that nodes
   * with and without policies agree on the digest of their configuration.
   */
  public String suffix() {
    return (messagesPerSecond == 0 ? "" : ", " + MESSAGES + " " + messagesPerSecond)
        + (bytesPerSecond == 0 ? "" : ", " + BYTES + " " + bytesPerSecond)
        + (connections == 0 ? "" : ", " + CONNECTIONS + " " + connections)
        + (addsSender ? ", " + SENDER : "");
  }
}
