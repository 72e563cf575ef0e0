package io.blipmq.journal;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.port.Blocking;
import java.util.function.Consumer;

/** Reports the failures of the listeners of appends and reads. The journal goes on. Any thread. */
final class ListenerFailures {
  private final Supervisor supervisor = new Supervisor("event=journal_listener_failed");
  private final Consumer<Supervisor.Failure> owner;

  ListenerFailures(Consumer<Supervisor.Failure> owner) {
    this.owner = owner;
  }

  void failed(Throwable cause) {
    Supervisor.checkShortage(cause, owner);
    supervisor.failed(cause.getClass(), cause);
    Blocking.survived(cause);
  }
}
