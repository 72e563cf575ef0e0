package io.blipmq.testkit;

/** One consumer of a group, from when it joins until it leaves or the broker ends. */
public final class Receiver {
  private final Promises promises;
  private final GroupPromises group;

  Receiver(Promises promises, GroupPromises group) {
    this.promises = promises;
    this.group = group;
  }

  /** Returns the consumer's group. */
  public GroupPromises group() {
    return group;
  }

  /** Notes that the consumer has received a message. */
  public void got(Got got, long nowMillis) {
    synchronized (promises) {
      group.got(this, got, nowMillis);
    }
  }

  /** Notes that the consumer has sent an acknowledgement, which is not answered yet. */
  public void asks(int number) {
    synchronized (promises) {
      group.asked(number);
    }
  }

  /** Notes that the broker has accepted the acknowledgement of a message in flight. */
  public void accepted(int number) {
    synchronized (promises) {
      group.accepted(number);
    }
  }

  /** Notes that the broker has confirmed an acknowledgement as stored. */
  public void recorded(int number) {
    synchronized (promises) {
      group.recorded(number);
    }
  }

  /** Notes that the consumer has returned a message for another attempt. */
  public void returned(int number) {
    synchronized (promises) {
      group.returned(number);
    }
  }

  /** Like {@link #returned}, for a remote consumer, to which later messages may be on their way. */
  public void returnedOverWire(int number) {
    synchronized (promises) {
      group.returnedOverWire(number);
    }
  }

  /** Notes that the consumer has rejected a message. It becomes a dead letter or is redelivered. */
  public void rejected(int number) {
    synchronized (promises) {
      group.rejected(number);
    }
  }

  /** Notes that the consumer has left; its unsettled messages must be redelivered. */
  public void left() {
    synchronized (promises) {
      group.left(this);
    }
  }
}
