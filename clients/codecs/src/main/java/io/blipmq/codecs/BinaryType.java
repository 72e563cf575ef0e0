package io.blipmq.codecs;

import org.jspecify.annotations.Nullable;

/** The binary layout of one Java type. Every value takes at least one byte. Thread-safe. */
interface BinaryType {
  /** The maximum nesting depth, so that a payload cannot overflow the reader's stack. */
  int MAX_DEPTH = 200;

  /** Writes a value of this type. The enclosing type has already refused null. */
  void write(ByteWriter out, Object value);

  /**
   * Reads a value of this type.
   *
   * @param depth the number of enclosing records, containers and unions
   */
  Object read(ByteReader in, int depth);

  /** Returns the value of a component that an older writer omitted; null if it is required. */
  @Nullable Object absent();
}
