package io.blipmq.gateway.http.api;

import io.blipmq.core.search.Watch;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Releasable;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Turn;
import java.util.Optional;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Polls a watch whenever it is signaled, until there is a response or the wait is over. Runs on the
 * connection's event loop, and holds no thread between polls.
 */
final class LongPoll extends Mailbox.Letter implements Releasable, Runnable {
  private final Exchange exchange;
  private final Watch watch;
  private Attempt attempt = (turn, last) -> Optional.empty();
  private @Nullable Future<?> timer;
  private boolean polling;
  private boolean expired;

  /** Polls the watch once, on a thread that may wait. */
  @FunctionalInterface
  interface Attempt {
    /** Returns the response, if there is one. The last attempt must return one. */
    Optional<Response> run(Turn turn, boolean last);
  }

  private LongPoll(Exchange exchange, Watch watch) {
    this.exchange = exchange;
    this.watch = watch;
  }

  /** Takes over a watch, and releases it when the exchange ends. */
  static LongPoll hold(Exchange exchange, Watch watch) {
    LongPoll poll = new LongPoll(exchange, watch);
    exchange.hold(poll);
    return poll;
  }

  void start(long waitMillis, Attempt first) {
    attempt = first;
    expired = waitMillis == 0;
    if (!expired) {
      timer = exchange.after(waitMillis, this::expire);
      watch.listen(this);
    }
    read();
  }

  /** Called by the watch, on any thread. */
  @Override
  public void run() {
    exchange.post(this);
  }

  @Override
  protected void read() {
    if (polling || exchange.over() || !(expired || watch.isSignaled())) {
      return;
    }
    polling = true;
    boolean last = expired;
    exchange.inTurns(
        turn -> attempt.run(turn, last),
        response -> response.ifPresentOrElse(exchange::answer, this::keepWaiting));
  }

  private void keepWaiting() {
    polling = false;
    read();
  }

  private void expire() {
    expired = true;
    read();
  }

  @Override
  public void goingDown() {
    expire();
  }

  @Override
  public void ended(boolean answered) {
    if (timer != null) {
      timer.cancel(false);
    }
    watch.release(this);
  }
}
