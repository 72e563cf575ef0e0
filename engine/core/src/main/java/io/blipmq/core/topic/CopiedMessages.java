package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import org.jspecify.annotations.Nullable;

/** Holds the messages of some slots of a {@link Chunk} as bytes. Any thread. */
sealed interface CopiedMessages permits PackedMessages, PagedMessages {
  /** Returns a new object that equals a slot's message; null if its page has been freed. */
  @Nullable Message message(int slot);

  long createdMillis(int slot);

  /** Returns when a slot's message was received, which is also when it became visible. */
  long receivedMillis(int slot);

  /** Returns {@link Message#memoryBytes} of a slot's message. */
  int memoryBytes(int slot);

  QoS qos(int slot);
}
