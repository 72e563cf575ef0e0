package io.blipmq.api.codec;

/** Determines how a message declares the format of its payload. */
public enum Description {
  /**
   * The format is declared in the {@code content-type} header and, if codings were applied, the
   * {@code content-encoding} header. The payload contains only the value. This is the default.
   */
  HEADERS,

  /**
   * The format is declared in a short prefix of the payload, for clients and protocols without
   * headers. See docs/codecs.md for the layout.
   */
  ENVELOPE,

  /** The format is not declared, so consumers must know it. Not allowed with content codings. */
  NONE
}
