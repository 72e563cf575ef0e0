package io.blipmq.journal.disk;

import java.io.IOException;

/** The disk or a quota is full. This is the only failure from which the journal can recover. */
public final class DiskFullException extends IOException {
  private static final long serialVersionUID = 1;

  public DiskFullException(String message) {
    super(message);
  }
}
