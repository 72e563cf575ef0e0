package io.blipmq.journal.disk;

import java.io.IOException;

/** The disk or a quota is full: the one failure that may pass by itself. */
public final class DiskFullException extends IOException {
  private static final long serialVersionUID = 1;

  public DiskFullException(String message) {
    super(message);
  }
}
