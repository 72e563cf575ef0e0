package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.BackgroundWork;
import io.blipmq.core.access.Completion;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.connection.PublishedTopics;
import io.blipmq.gateway.connection.TokenExpiry;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A request and its response. Used on the connection's event loop, except for {@link #post}. A
 * response to a peer that has disconnected is discarded.
 */
public final class Exchange {
  private static final Releasable NOTHING = answered -> {};

  /** A large response frees its permit after this time, even if it has not been written yet. */
  private static final long HAND_OVER_SECONDS = 5;

  private static final long LOGIN_CHECK_MILLIS = 1_000;

  private final HttpConnection connection;
  private final Request request;
  private final Access access;
  private final Optional<String> login;
  private Releasable releasable = NOTHING;
  private @Nullable Future<?> loginCheck;
  private boolean streaming;
  private boolean endless;
  private volatile boolean over;
  private volatile boolean unanswered;

  Exchange(HttpConnection connection, Request request, Access access) {
    this.connection = connection;
    this.request = request;
    this.access = access;
    this.login = request.login();
  }

  public Request request() {
    return request;
  }

  /** Returns the sender's permissions. */
  public Access access() {
    return access;
  }

  public GatewayServices services() {
    return connection.services();
  }

  /** Where the request comes from. */
  public InetSocketAddress peer() {
    return (InetSocketAddress) connection.client().origin().address();
  }

  /** Returns whether the client is on this machine, and not behind a proxy or another node. */
  public boolean isLocal() {
    return connection.client().origin().isLocal();
  }

  /** Returns the connection as operators see it. */
  public ClientConnection connection() {
    return connection.client();
  }

  /** Returns the topics that the connection publishes to. */
  public PublishedTopics published() {
    return connection.published();
  }

  /** Returns whether the response has been sent, or can no longer be sent. */
  public boolean over() {
    return over;
  }

  /**
   * Returns whether the response could not be sent, or the connection broke afterwards, so that the
   * peer may not have read it. An orderly close after the response does not count. Any thread.
   */
  public boolean isPeerLost() {
    return unanswered || connection().isLost();
  }

  /** Registers a resource to be notified when the exchange ends. */
  public void hold(Releasable what) {
    releasable = what;
    if (access.principal().isJwt()) {
      TokenExpiry.watch(connection.context().channel(), services());
    }
    if (login.isPresent()) {
      checkLoginLater();
    }
  }

  private void checkLoginLater() {
    loginCheck =
        after(
            LOGIN_CHECK_MILLIS,
            () -> {
              if (isOpen()) {
                checkLoginLater();
              }
            });
  }

  /**
   * Returns whether output may still be sent. A waiting or streaming request ends when its console
   * login ends, by logout or by expiry.
   */
  private boolean isOpen() {
    if (!over
        && loginCheck != null
        && login.flatMap(services().authenticator()::loggedIn).isEmpty()) {
      connection().endLogin(Cause.KEY_REVOKED, "its console login has ended");
      return false;
    }
    return !over;
  }

  /** Schedules a task. The caller must cancel it once it is no longer needed. */
  public Future<?> after(long millis, Runnable what) {
    return connection.executor().schedule(what, millis, TimeUnit.MILLISECONDS);
  }

  /**
   * Continues with expensive work on the event loop, unless the peer has gone. In a crowd of new
   * connections, those with cheap requests go first.
   */
  public void deferInCrowd(Endpoint rest) {
    connection
        .executor()
        .deferInCrowd(() -> {
          if (!over) {
            HttpConnection.handle(rest, this);
          }
        });
  }

  /** Posts a notification to the event loop, unless it is already queued. Any thread. */
  public void post(Mailbox.Letter letter) {
    connection.mailbox().postOnce(letter);
  }

  /** Sends the response. */
  public void answer(Response response) {
    if (isOpen()) {
      connection.answer(this, response);
    }
  }

  /** Sends an error response. */
  public void refuse(BlipException reason) {
    answer(Problem.of(reason).response());
  }

  /**
   * Returns a listener that continues on the event loop once the journal has a change, unless the
   * peer has gone. If the journal refuses the change, it sends an error response.
   */
  public RecordedListener whenRecorded(Runnable next) {
    return new Recorded(next);
  }

  /** Returns a listener that answers 204 once the journal has a change. */
  public RecordedListener doneWhenRecorded() {
    return whenRecorded(() -> answer(Response.empty(HttpResponseStatus.NO_CONTENT)));
  }

  /**
   * Builds a response on another thread, and sends it. Responses to GET can be large, so only a few
   * of them are built at a time.
   */
  public void answerSlowly(Supplier<Response> work) {
    if (request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD)) {
      slowlyWithPermit(work, this::answer);
    } else {
      slowly(work, this::answer);
    }
  }

  /**
   * Runs slow work on another thread, and continues with its result on the event loop unless the
   * peer has gone. A failure becomes an error response, or closes the connection if the response
   * has begun.
   */
  public <T> void slowly(Supplier<T> work, Consumer<T> next) {
    BackgroundWork.start(new Slow<>(work, next));
  }

  /** Like {@link #slowly}, for work with a large result. Only a few of these run at a time. */
  public <T> void slowlyWithPermit(Supplier<T> work, Consumer<T> next) {
    inTurns(turn -> work.get(), next);
  }

  /** Like {@link #slowlyWithPermit}, for work that may be long, and so pauses between steps. */
  public <T> void inTurns(Function<Turn, T> work, Consumer<T> next) {
    Turn turn = new Turn(connection.responsePermits(), this::over, System::nanoTime);
    Slow<T> slow = new Slow<>(() -> work.apply(turn), next);
    BackgroundWork.start(() -> slow.runWithPermit(turn));
  }

  private void fail(Problem problem) {
    if (streaming) {
      // Closing the connection tells the peer that the response is incomplete.
      connection().close(problem.cause(), problem.detail());
    } else {
      answer(problem.response());
    }
  }

  /** Keeps the connection for the answer even if the peer closes its output, as netcat does. */
  public void keepUntilAnswered() {
    connection.oweAnswer();
  }

  // ---- streamed responses

  /** Begins a response that continues until the peer disconnects. */
  public void stream(String contentType, Map<String, String> headers) {
    streaming = true;
    endless = true;
    connection.stream(contentType, headers);
  }

  /** Begins a response of a known length. */
  public void stream(Response head, long bytes) {
    streaming = true;
    connection.stream(head, bytes);
  }

  /** Sends a part of a streamed response. */
  public void send(ByteBuf part) {
    if (isOpen()) {
      connection.send(part);
    }
  }

  /**
   * Sends arrays, not all empty, as one part of a response that continues until the peer
   * disconnects. They are copied, so they may be shared.
   */
  public void send(List<byte[]> pieces) {
    if (isOpen()) {
      connection.send(pieces);
    }
  }

  /**
   * Returns whether the socket accepts more. If not, the held resource is notified when it does.
   */
  public boolean writable() {
    return connection.isWritable();
  }

  /** Ends a streamed response. */
  public void endStream() {
    if (!over) {
      connection.endStream(this);
    }
  }

  // ---- for the connection

  /** Ends an event stream, and answers a waiting request as if its time were up. */
  void jwtExpired() {
    if (endless) {
      connection().close(Cause.TOKEN_EXPIRED, "");
    } else {
      releasable.goingDown();
    }
  }

  Releasable held() {
    return releasable;
  }

  void end(boolean answered) {
    if (!over) {
      unanswered = !answered;
      over = true;
      if (loginCheck != null) {
        loginCheck.cancel(false);
      }
      releasable.ended(answered);
    }
  }

  private final class Recorded extends Mailbox.Letter implements Completion {
    private final Runnable next;
    private @Nullable BlipException reason;

    Recorded(Runnable next) {
      this.next = next;
    }

    @Override
    public void completed(@Nullable BlipException failure) {
      reason = failure;
      post(this);
    }

    @Override
    protected void read() {
      if (reason != null) {
        refuse(reason);
      } else if (!over) {
        next.run();
      }
    }
  }

  private final class Slow<T> extends Mailbox.Letter implements Runnable {
    private final Supplier<T> work;
    private final Consumer<T> next;
    private final CountDownLatch taken = new CountDownLatch(1);
    private Runnable outcome = () -> {};

    Slow(Supplier<T> work, Consumer<T> next) {
      this.work = work;
      this.next = next;
    }

    @Override
    public void run() {
      try {
        T result = work.get();
        outcome = () -> next.accept(result);
      } catch (BlipException e) {
        outcome = () -> fail(Problem.of(e));
      } catch (RuntimeException e) {
        outcome = () -> fail(HttpConnection.failure(e));
      }
      post(this);
    }

    /** Holds a permit from the start of the work until the result has been written. */
    void runWithPermit(Turn turn) {
      turn.begin();
      try {
        if (!over) {
          run();
          var ignored = taken.await(HAND_OVER_SECONDS, TimeUnit.SECONDS);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        turn.end();
      }
    }

    @Override
    protected void read() {
      try {
        if (!over) {
          outcome.run();
        }
      } finally {
        taken.countDown();
      }
    }
  }
}
