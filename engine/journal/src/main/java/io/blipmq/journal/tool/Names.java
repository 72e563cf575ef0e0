package io.blipmq.journal.tool;

import io.blipmq.core.port.LogRecord;

/** The names behind the numbers in records, and what a record says. */
public final class Names {
  private final LogState state;

  Names(LogState state) {
    this.state = state;
  }

  /** What a record says, in a few words. */
  public String describe(LogRecord record) {
    return new RecordDescription(new FoundRecord.Content.Stored(record), this).summary();
  }

  /** The topic's name, or its number behind {@code #} where no record that is left has its name. */
  public String topic(int number) {
    return state.topic(number).orElse("#" + number);
  }

  /** The subscription's name and pattern, or its number behind {@code #}. */
  public String subscription(int number) {
    return state.subscription(number).orElse("#" + number);
  }
}
