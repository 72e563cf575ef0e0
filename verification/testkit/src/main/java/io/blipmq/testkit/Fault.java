package io.blipmq.testkit;

/** The two kinds of unexpected failure that a test can inject. */
public enum Fault {
  EXCEPTION,
  ERROR;

  /** The message of an injected failure. */
  public static final String TEXT = "an injected fault";

  /** Throws the failure. */
  public void raise() {
    if (this == ERROR) {
      throw new InternalError(TEXT);
    }
    throw new IllegalStateException(TEXT);
  }
}
