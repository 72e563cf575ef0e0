package io.blipmq.gateway.http.api;

import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Releasable;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One console that follows the figures. On the connection's event loop, but {@link #tell}. A peer
 * that does not read misses some: only the last ones are of use.
 */
final class LiveStream extends Mailbox.Letter implements Releasable {
  private final Exchange exchange;
  private final LiveFigures.View view;
  private final LiveFigures figures;
  private volatile @Nullable ByteBuffer last;

  LiveStream(Exchange exchange, LiveFigures.View view, LiveFigures figures) {
    this.exchange = exchange;
    this.view = view;
    this.figures = figures;
  }

  LiveFigures.View view() {
    return view;
  }

  void begin() {
    exchange.hold(this);
    exchange.stream(EventStream.TYPE);
  }

  /** There are new ones. Any thread. */
  void tell(ByteBuffer event) {
    last = event;
    exchange.post(this);
  }

  @Override
  protected void read() {
    ByteBuffer event = last;
    last = null;
    if (event != null && exchange.writable()) {
      exchange.send(Unpooled.wrappedBuffer(event.duplicate()));
    }
  }

  @Override
  public void goingDown() {
    exchange.endStream();
  }

  @Override
  public void ended(boolean answered) {
    figures.leave(this);
  }
}
