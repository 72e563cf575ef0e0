package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.core.access.Completion;
import io.blipmq.core.port.RecordedListener;
import java.util.function.Supplier;

/**
 * Makes a removal that finds nothing to do wait for the changes that have done its work. Its client
 * takes the answer as proof that a crash brings nothing back. As with the deletion of a topic, a
 * full disk is no failure. Any thread.
 */
public final class EarlierChanges {
  private final Keyspace keys;

  EarlierChanges(Keyspace keys) {
    this.keys = keys;
  }

  /**
   * Waits for the last change of a key's topic, and for the values that its list has removed.
   *
   * @param recorded supplies a listener for each wait
   */
  void ofList(String key, Supplier<RecordedListener> recorded) {
    if (keys.engine.isJournalUntouched()) {
      return;
    }
    keys.broker.afterRecorded(key, unlessFull(recorded.get()));
    ListQueue queue = keys.lists().queues.known(key);
    if (queue != null) {
      queue.group.afterRecorded(unlessFull(recorded.get()));
    }
  }

  /** Like {@link #ofList}, and also waits for the key's expiry, groups and deleted entries. */
  public void ofKey(String key, Supplier<RecordedListener> recorded) {
    ofList(key, recorded);
    if (keys.broker.hasTopic(key) && !keys.engine.isJournalUntouched()) {
      keys.engine.afterStored(unlessFull(recorded.get()));
    }
  }

  private static Completion unlessFull(RecordedListener listener) {
    return failure -> {
      if (failure == null || failure instanceof BlipException.StorageFull) {
        listener.recorded();
      } else {
        listener.failed(failure);
      }
    };
  }
}
