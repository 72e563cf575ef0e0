package io.blipmq.gateway.connection;

/** A peer has violated its protocol, so its connection must be closed. */
public final class ProtocolViolation extends Exception {
  private static final long serialVersionUID = 1;

  private final Cause reason;

  /** Creates a violation with a detail for the log. No stack trace, so bad input stays cheap. */
  public ProtocolViolation(String detail) {
    this(Cause.PROTOCOL_ERROR, detail);
  }

  /** Creates a violation for a refused request that the protocol can report only by closing. */
  public ProtocolViolation(Cause reason, String detail) {
    super(detail, null, false, false);
    this.reason = reason;
  }

  Cause reason() {
    return reason;
  }
}
