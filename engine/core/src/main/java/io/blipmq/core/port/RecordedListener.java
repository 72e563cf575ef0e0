package io.blipmq.core.port;

import io.blipmq.api.BlipException;

/** Is told whether settlements were recorded. Called once, by any thread, and must not block. */
public interface RecordedListener {
  /** The settlements are in the journal, or do not need to be. */
  void recorded();

  /**
   * The journal has refused the settlements, so their messages may be redelivered after a restart.
   */
  void failed(BlipException reason);
}
