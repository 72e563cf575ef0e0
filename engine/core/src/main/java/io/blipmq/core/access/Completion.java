package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.RecordedListener;
import org.jspecify.annotations.Nullable;

/**
 * Learns the journal's answer to a change of any kind: a topic, a group, a settlement or a table
 * row. Called once, by any thread, and must not block.
 */
@FunctionalInterface
public interface Completion extends RecordedListener, MessageLog.AppendListener {
  /** Returns its argument, so that a lambda can stand for either kind of listener. */
  static Completion of(Completion completion) {
    return completion;
  }

  /**
   * Takes the answer.
   *
   * @param failure why the journal has refused the change; null if it has stored it
   */
  void completed(@Nullable BlipException failure);

  @Override
  default void recorded() {
    completed(null);
  }

  @Override
  default void appended(Durability durability) {
    completed(null);
  }

  @Override
  default void failed(BlipException reason) {
    completed(reason);
  }
}
