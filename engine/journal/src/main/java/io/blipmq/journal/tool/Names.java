package io.blipmq.journal.tool;

import io.blipmq.core.port.LogRecord;

/** Resolves the topic and subscription numbers in records to names. */
public final class Names {
  private final LogState state;

  Names(LogState state) {
    this.state = state;
  }

  /** Returns a short summary of a record. */
  public String describe(LogRecord record) {
    return new RecordDescription(new FoundRecord.Content.Stored(record), this).summary();
  }

  /** Returns the topic's name, or {@code #} and its number if no remaining record has the name. */
  public String topic(int number) {
    return state.topic(number).orElse("#" + number);
  }

  /** Returns the subscription's name and pattern, or {@code #} and its number. */
  public String subscription(int number) {
    return state.subscription(number).orElse("#" + number);
  }
}
