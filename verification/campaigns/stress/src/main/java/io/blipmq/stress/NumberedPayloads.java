package io.blipmq.stress;

import io.blipmq.api.Message;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Payloads that follow from their numbers, so that a reader can check every byte. */
final class NumberedPayloads {
  private NumberedPayloads() {}

  static Message message(int number, int bytes) {
    return Message.of(payload(number, bytes));
  }

  private static byte[] payload(int number, int bytes) {
    byte[] payload = new byte[bytes];
    Arrays.fill(payload, (byte) number);
    return ByteBuffer.wrap(payload).putInt(number).putInt(bytes).array();
  }

  /** Returns a payload's number; throws unless the payload is whole. */
  static int number(byte[] payload) {
    int number = ByteBuffer.wrap(payload).getInt();
    if (!Arrays.equals(payload, payload(number, payload.length))) {
      throw new AssertionError("the payload of message " + number + " has changed");
    }
    return number;
  }
}
