package io.blipmq.gateway;

import io.blipmq.gateway.connection.balance.LoopBalance;

/** Sends every connection on to the next event loop whenever it has something to do. Any thread. */
record RestlessLoops(int loops) implements LoopBalance {
  /** The same transport, with restless connections. */
  static Transport on(Transport transport) {
    return new Transport(transport.handlers(), transport.listener(), RestlessLoops::new);
  }

  @Override
  public long windowNanos() {
    return 0;
  }

  @Override
  public int place(long nowNanos) {
    return 0;
  }

  @Override
  public Move measured(Work work) {
    return new Move((work.loop() + 1) % loops, ALL);
  }
}
