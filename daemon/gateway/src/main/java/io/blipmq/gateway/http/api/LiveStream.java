package io.blipmq.gateway.http.api;

import io.blipmq.core.admin.Administration;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.LoginCookie;
import io.blipmq.gateway.http.Releasable;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Streams live statistics to one console. Used on the connection's event loop, except for {@link
 * #tell}. A slow peer skips updates, since only the latest matters.
 */
final class LiveStream extends Mailbox.Letter implements Releasable {
  private final Exchange exchange;
  private final LiveFigures.View view;
  private final LiveFigures figures;
  private final Administration admin;

  /** The cookie of the console's login, with which the stream ends. */
  private final Optional<String> login;

  private volatile @Nullable ByteBuffer last;

  LiveStream(Exchange exchange, LiveFigures.View view, LiveFigures figures) {
    this.exchange = exchange;
    this.view = view;
    this.figures = figures;
    this.admin = Api.admin(exchange);
    this.login = LoginCookie.of(exchange.request().headers()).filter(this::isLoggedIn);
  }

  private boolean isLoggedIn(String cookie) {
    return exchange.services().authenticator().loggedIn(cookie).isPresent();
  }

  LiveFigures.View view() {
    return view;
  }

  /** Returns the administration with this console's permissions. Any thread. */
  Administration admin() {
    return admin;
  }

  void begin() {
    exchange.hold(this);
    exchange.stream(EventStream.CONTENT_TYPE, Map.of());
  }

  /** Offers a new update. Any thread. */
  void tell(ByteBuffer event) {
    last = event;
    exchange.post(this);
  }

  @Override
  protected void read() {
    ByteBuffer event = last;
    last = null;
    if (login.isPresent() && !isLoggedIn(login.get())) {
      exchange.endStream();
    } else if (event != null && exchange.writable()) {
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
