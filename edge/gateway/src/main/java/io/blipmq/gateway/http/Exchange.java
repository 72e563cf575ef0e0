package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.Audit;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.connection.PublishedTopics;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A request and its answer. On the connection's event loop, but what {@link #post} hands in. An
 * answer to a peer that is gone is forgotten.
 */
public final class Exchange {
  private static final Releasable NOTHING = answered -> {};

  /** A response that its event loop has not taken by then no longer holds up the others. */
  private static final long HAND_OVER_SECONDS = 5;

  private static final long LOGIN_CHECK_MILLIS = 1_000;

  private final HttpConnection connection;
  private final Request request;
  private final Access access;
  private final Optional<String> login;
  private Releasable releasable = NOTHING;
  private @Nullable Future<?> loginCheck;
  private boolean streaming;
  private volatile boolean over;

  /** The wait for the journal that is in progress, if any. */
  private @Nullable Recorded recording;

  Exchange(HttpConnection connection, Request request, Access access) {
    this.connection = connection;
    this.request = request;
    this.access = access;
    this.login = LoginCookie.used(request.headers());
  }

  public Request request() {
    return request;
  }

  /** What who has sent it may do. */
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

  /** What its connection is known by. */
  public ClientConnection connection() {
    return connection.client();
  }

  /**
   * Notes that the request has changed something; see {@link Audit#changed}. If the request is
   * waiting for the journal, the event is written with the journal's answer as its outcome. So call
   * {@link #whenRecorded} first.
   */
  public void changed(String action, String target, Map<String, ?> detail) {
    Audit audit = services().audit();
    if (recording == null) {
      audit.changed(connection(), action, target, detail);
    } else {
      recording.stored = () -> audit.changed(connection(), action, target, detail);
      recording.notStored = why -> audit.failed(connection(), action, target, detail, why);
    }
  }

  /** The same without a detail. */
  public void changed(String action, String target) {
    changed(action, target, Map.of());
  }

  /** Where its connection publishes. */
  public PublishedTopics published() {
    return connection.published();
  }

  /** Whether its answer has been sent, or can't be any more. */
  public boolean over() {
    return over;
  }

  /** Is to be told of the end. */
  public void hold(Releasable what) {
    releasable = what;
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
   * Whether the peer may be sent anything. A request that waits or streams ends with the console
   * login that it came with, be that by a logout or by its age.
   */
  private boolean isOpen() {
    if (!over
        && loginCheck != null
        && login.flatMap(services().authenticator()::loggedIn).isEmpty()) {
      connection().close(Cause.KEY_REVOKED, "its console login has ended");
      return false;
    }
    return !over;
  }

  /** Runs something later, unless it is cancelled: who no longer waits for it must. */
  public Future<?> after(long millis, Runnable what) {
    return connection.executor().schedule(what, millis, TimeUnit.MILLISECONDS);
  }

  /** Has a letter read on the event loop, once for all calls until then. Any thread. */
  public void post(Mailbox.Letter letter) {
    connection.mailbox().postOnce(letter);
  }

  /** Answers. */
  public void answer(Response response) {
    if (isOpen()) {
      connection.answer(this, response);
    }
  }

  /** Answers that it was not done. */
  public void refuse(BlipException reason) {
    answer(Problem.of(reason).response());
  }

  /**
   * Goes on on the event loop once the journal has something, unless the peer is gone; answers that
   * it was not done if the journal refuses it.
   */
  public ConsumerState.RecordedListener whenRecorded(Runnable next) {
    return record(next);
  }

  private Recorded record(Runnable next) {
    Recorded recorded = new Recorded(next);
    recording = recorded;
    return recorded;
  }

  /** Answers that it was done once the journal has it. */
  public ConsumerState.RecordedListener doneWhenRecorded() {
    return whenRecorded(() -> answer(Response.empty(HttpResponseStatus.NO_CONTENT)));
  }

  /**
   * Answers with what may take long to find out, and is found out by another thread. Responses to
   * GET can be large, so only a few of them are built at a time.
   */
  public void answerSlowly(Supplier<Response> work) {
    if (request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD)) {
      Slow<Response> slow = new Slow<>(work, this::answer);
      Thread.startVirtualThread(() -> slow.runWithPermit(connection.responsePermits()));
    } else {
      slowly(work, this::answer);
    }
  }

  /**
   * Has another thread find out what may take long, and goes on with it on the event loop, unless
   * the peer is gone. What fails is answered; if the answer has begun, the connection ends.
   */
  public <T> void slowly(Supplier<T> work, Consumer<T> next) {
    Thread.startVirtualThread(new Slow<>(work, next));
  }

  private void fail(Problem problem) {
    if (streaming) {
      // Ending the connection tells the peer that the response is not whole.
      connection().close(problem.cause(), problem.detail());
    } else {
      answer(problem.response());
    }
  }

  // ---- an answer in parts

  /** Begins an answer that goes on until the peer leaves. */
  public void stream(String contentType) {
    streaming = true;
    connection.stream(contentType);
  }

  /** Begins an answer of so many bytes. */
  public void stream(Response head, long bytes) {
    streaming = true;
    connection.stream(head, bytes);
  }

  /** Sends a part of it. */
  public void send(ByteBuf part) {
    if (isOpen()) {
      connection.send(part);
    }
  }

  /** Whether the socket takes more; if not, the holder is told when it does. */
  public boolean writable() {
    return connection.isWritable();
  }

  /** Ends it, because there will be nothing more. */
  public void endStream() {
    if (!over) {
      connection.endStream(this);
    }
  }

  // ---- for the connection

  Releasable held() {
    return releasable;
  }

  void end(boolean answered) {
    if (!over) {
      over = true;
      if (loginCheck != null) {
        loginCheck.cancel(false);
      }
      releasable.ended(answered);
    }
  }

  private final class Recorded extends Mailbox.Letter implements ConsumerState.RecordedListener {
    private final Runnable next;
    private @Nullable BlipException reason;
    private Runnable stored = () -> {};
    private Consumer<BlipException> notStored = why -> {};

    Recorded(Runnable next) {
      this.next = next;
    }

    @Override
    public void recorded() {
      post(this);
    }

    @Override
    public void failed(BlipException why) {
      reason = why;
      post(this);
    }

    @Override
    protected void read() {
      recording = null;
      if (reason != null) {
        notStored.accept(reason);
        refuse(reason);
        return;
      }
      stored.run();
      if (!over) {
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
    void runWithPermit(Semaphore permits) {
      permits.acquireUninterruptibly();
      try {
        if (!over) {
          run();
          var ignored = taken.await(HAND_OVER_SECONDS, TimeUnit.SECONDS);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        permits.release();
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
