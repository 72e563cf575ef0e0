package io.blipmq.gateway.connection;

/** What a peer has sent is not of its protocol, and its connection is to be closed for it. */
public final class ProtocolViolation extends Exception {
  private static final long serialVersionUID = 1;

  private final Cause reason;

  /**
   * With what is wrong, for the log. Without a stack trace: a stranger decides how many there are.
   */
  public ProtocolViolation(String detail) {
    this(Cause.PROTOCOL_ERROR, detail);
  }

  /** For a request that is refused by closing, because the protocol has no other answer. */
  public ProtocolViolation(Cause reason, String detail) {
    super(detail, null, false, false);
    this.reason = reason;
  }

  Cause reason() {
    return reason;
  }
}
