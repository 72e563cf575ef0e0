package io.blipmq.client;

import io.blipmq.wire.ClientFrame;
import java.util.ArrayList;
import java.util.List;

/** Collects offsets, and merges consecutive ones into ranges. Not thread-safe. */
final class Ranges {
  private final List<ClientFrame.Range> closed = new ArrayList<>();
  private boolean open;
  private int cursor;
  private long from;
  private long to;

  void add(int ofCursor, long offset) {
    if (open && cursor == ofCursor && to + 1 == offset) {
      to = offset;
      return;
    }
    close();
    open = true;
    cursor = ofCursor;
    from = offset;
    to = offset;
  }

  boolean isEmpty() {
    return !open && closed.isEmpty();
  }

  int size() {
    return closed.size() + (open ? 1 : 0);
  }

  /** Returns the ranges. The next offset that is added starts a new range. */
  List<ClientFrame.Range> toList() {
    close();
    return closed;
  }

  private void close() {
    if (open) {
      closed.add(new ClientFrame.Range(cursor, from, to));
      open = false;
    }
  }
}
