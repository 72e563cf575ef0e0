package io.blipmq.journal.workload;

import io.blipmq.api.Message;

/** A message of the {@link PatternWorkload}, and what its publisher knows about it. */
final class NamedEvent {
  final int number;
  final String name;
  final boolean logged;
  final long sentMillis;

  boolean confirmed;
  boolean refused;

  /** Whether it was sent to a pattern topic that has not been deleted since. */
  boolean inPattern;

  /** Whether the deletion of the pattern topic may have taken it. */
  boolean deleted;

  /** The broker's life in which its pattern topic was deleted; negative if it was not. */
  int deletedInLife = -1;

  NamedEvent(int number, String name, boolean logged, long sentMillis) {
    this.number = number;
    this.name = name;
    this.logged = logged;
    this.sentMillis = sentMillis;
  }

  static int numberOf(Message message) {
    return Integer.parseInt(message.text().split(" ", 2)[0]);
  }

  /** Returns whether it must outlive any broker. */
  boolean isStored() {
    return logged && confirmed && !deleted;
  }

  @Override
  public String toString() {
    return "event " + number + " of " + name + (logged ? "" : " (QoS 0)");
  }
}
