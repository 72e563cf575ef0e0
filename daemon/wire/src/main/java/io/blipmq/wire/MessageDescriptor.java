package io.blipmq.wire;

/**
 * The layout of a message in a PUBLISH or DELIVER batch. A part in brackets is present if its flag
 * is set.
 *
 * <pre>
 *   0               1               2               3               4
 *  +---------------+---------------+---------------+---------------+---------------+
 *  |     flags     |                  u32 payload length                           |
 *  +---------------+---------------+---------------+---------------+---------------+
 *  [ KEY      u16 length, UTF-8 key                                                ]
 *  [ HEADERS  u16 count, count times: u16 length, UTF-8 name, u32 length, UTF-8 value ]
 *  [ TTL      u64 milliseconds from receipt                                        ]
 *  [ DELAY    u64 milliseconds from publishing                                     ]
 *  [ CREATED  u64 milliseconds since 1970                                          ]
 *  [ AGE      u64 milliseconds since the broker received it                        ]
 *  |  payload                                                                     ...
 *  +---------------+---------------+---------------+---------------+---------------+
 *  [ NAME     u16 length, UTF-8 name of this message and the following ones        ]
 *
 *   flags:   1 QoS 1   2 KEY   4 HEADERS   8 TTL   16 DELAY   32 CREATED   64 AGE   128 NAME
 * </pre>
 */
final class MessageDescriptor {
  static final int QOS = 1;
  static final int KEY = 2;
  static final int HEADERS = 4;
  static final int TTL = 8;
  static final int DELAY = 16;
  static final int CREATED = 32;

  /** Only in deliveries, to a client that has asked for it. */
  static final int AGE = 64;

  /** Only in PUBLISH, and in the deliveries of a pattern topic. */
  static final int NAME = 128;

  static final int ALL_FLAGS = 63;

  /** The flags of a plain message, which the decoder handles on a fast path. */
  static final int USUAL_FLAGS = QOS | CREATED;

  /** The size of the smallest message: its flags and payload length. */
  static final int MIN_BYTES = 5;

  static final int MIN_HEADER_BYTES = 6;

  private MessageDescriptor() {}
}
