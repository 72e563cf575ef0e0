package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.core.registry.RecordedFuture;
import java.util.Optional;

/** A change that has been made and is on its way to the log. Any thread. */
public final class PendingChange {
  private final RecordedFuture recorded;
  private final Caller caller;
  private final Optional<AuditEvent> event;

  /**
   * Creates a pending change. The event is empty if the request changed nothing; it may still have
   * to wait, because an identical earlier change may not be stored yet.
   */
  PendingChange(RecordedFuture recorded, Caller caller, Optional<AuditEvent> event) {
    this.recorded = recorded;
    this.caller = caller;
    this.event = event;
  }

  /** Runs an action, on any thread, as soon as {@link #finish} no longer has to wait. */
  public void whenAnswered(Runnable next) {
    var ignored = recorded.whenComplete((done, failure) -> next.run());
  }

  /** Waits for the log and audits the change with its outcome; throws if the log refused it. */
  public void finish() {
    try {
      recorded.await();
    } catch (BlipException e) {
      event.ifPresent(one -> caller.audit(one, e));
      throw e;
    }
    event.ifPresent(one -> caller.audit(one, null));
  }
}
