package io.blipmq.testkit;

/** Thrown when the broker has violated one of its guarantees; the message says which. */
public final class BrokenPromise extends AssertionError {
  BrokenPromise(String text) {
    super(text);
  }
}
