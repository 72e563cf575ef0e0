package io.blipmq.api;

import java.util.Locale;

/** What {@link Job#cancel} found. If several groups have the job, the last constant applies. */
public enum Cancellation {
  /** The job had already ended or is unknown, and nothing was changed. */
  ENDED,
  /** The job was never delivered, and will not be. */
  NOT_STARTED,
  /** The job will not be delivered any more, but a worker may have had it. */
  MAY_HAVE_STARTED,
  /** A worker holds the job. It is dropped when that delivery ends. */
  RUNNING;

  /** Returns the name that the protocols use, such as {@code not_started}. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
