package io.blipmq.gateway.frame;

import io.blipmq.api.BlipException;
import io.blipmq.core.access.Completion;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.ServerFrameEncoder;
import org.jspecify.annotations.Nullable;

/**
 * Answers a request once the journal has its change. Called on any thread, read on the event loop.
 */
class RecordedAnswer extends Mailbox.Letter implements Completion {
  private final Mailbox mailbox;
  private final OutboundBuffer outbound;
  private final long correlationId;
  private final ServerFrame answer;
  private @Nullable BlipException reason;

  RecordedAnswer(Mailbox mailbox, OutboundBuffer outbound, long correlationId, ServerFrame answer) {
    this.mailbox = mailbox;
    this.outbound = outbound;
    this.correlationId = correlationId;
    this.answer = answer;
  }

  @Override
  public final void completed(@Nullable BlipException failure) {
    reason = failure;
    mailbox.post(this);
  }

  final boolean hasFailed() {
    return reason != null;
  }

  @Override
  protected void read() {
    if (reason != null) {
      Nacks.write(outbound, correlationId, reason);
    } else if (correlationId != 0 || !(answer instanceof ServerFrame.Ok)) {
      ServerFrameEncoder.encode(outbound.buffer(), correlationId, answer);
    }
  }
}
