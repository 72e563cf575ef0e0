package io.blipmq.gateway.connection;

/** A peer has violated its protocol, so its connection must be closed. */
public final class ProtocolViolation extends Exception {
  private static final long serialVersionUID = 1;

  private final Cause reason;

  /** Creates one with a detail for the log. It has no stack trace, so hostile input stays cheap. */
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
