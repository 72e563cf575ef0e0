package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.spi.Logger;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.Connection;
import io.blipmq.gateway.connection.HandshakeTimeout;
import io.blipmq.gateway.connection.TokenExpiry;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/1.1 connection. It handles one request at a time, in order; pipelined requests wait. Used
 * on its event loop.
 *
 * <pre>
 *   IDLE ── head ──▶ RECEIVING ── end of the body ──▶ ANSWERING ── answer written ──▶ IDLE
 *              └───▶ REFUSING (the body is thrown away) ──▶ ANSWERING ──▶ … or CLOSING
 * </pre>
 *
 * <p>A head whose JWT has an unknown signing key is WAITING first.
 */
final class HttpConnection extends Connection {
  private static final Logger LOG = Logger.of(HttpConnection.class);

  /** The largest unwanted body that is discarded; a longer one closes the connection. */
  private static final int MAX_DISCARDED = 64 * 1024;

  private final HttpContext httpContext;
  private final RequestGate requestGate;
  private final LastToken lastToken = new LastToken();
  private @Nullable ResponseWriter responseWriter;
  private @Nullable RequestTimer timer;

  private State state = State.IDLE;
  private @Nullable HttpRequest head;
  private RequestAdmission requestAdmission =
      new RequestAdmission.Answered(Response.empty(HttpResponseStatus.OK));
  private final Body body;
  private int discarded;

  /** The parts that the decoder has produced together with a waiting head. */
  private final ArrayDeque<HttpContent> early = new ArrayDeque<>(0);

  private @Nullable Exchange exchange;

  private enum State {
    IDLE,
    WAITING,
    RECEIVING,
    REFUSING,
    ANSWERING,
    CLOSING
  }

  HttpConnection(HttpContext httpContext, RequestGate requestGate) {
    super(httpContext.services(), "http");
    this.httpContext = httpContext;
    this.requestGate = requestGate;
    this.body = new Body(httpContext.bodies(), httpContext.config().maxBodyBytes());
    requestGate.countBody(body::heldBytes);
  }

  Semaphore responsePermits() {
    return httpContext.responsePermits();
  }

  private RequestTimer watch() {
    return Objects.requireNonNull(timer);
  }

  private ResponseWriter transmission() {
    return Objects.requireNonNull(responseWriter);
  }

  @Override
  protected void opened() {
    timer = new RequestTimer(context().channel(), this::late);
    responseWriter = new ResponseWriter(context(), httpContext, timer);
  }

  @Override
  protected void closed() {
    state = State.CLOSING;
    body.release();
    early.forEach(HttpContent::release);
    early.clear();
    if (timer != null) {
      timer.end();
    }
    endExchange(false);
  }

  private void endExchange(boolean answered) {
    Exchange last = exchange;
    exchange = null;
    leave();
    if (last != null) {
      last.end(answered);
    }
  }

  // ---- receiving

  @Override
  public void channelRead(ChannelHandlerContext reading, Object message) {
    requestGate.decoded();
    try {
      if (message instanceof HttpRequest request && state == State.IDLE) {
        begin(request);
      }
      if (message instanceof HttpContent content) {
        take(content);
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void begin(HttpRequest request) {
    client().origin().forwardedFor(request.headers().getAll("x-forwarded-for"));
    if (!httpContext.upgrade().isWanted(request)) {
      HandshakeTimeout.met(context());
    }
    head = request;
    discarded = 0;
    transmission().begin(request);
    admit(request, RequestAdmission.of(request, httpContext, lastToken));
  }

  private void admit(HttpRequest request, RequestAdmission decision) {
    requestAdmission = decision;
    if (decision instanceof RequestAdmission.Waiting waiting) {
      state = State.WAITING;
      requestGate.want(false);
      watch().off();
      var ignored =
          waiting
              .login()
              .whenComplete(
                  (principal, failure) -> executor().execute(() -> resume(request, waiting)));
      return;
    }
    if (decision instanceof RequestAdmission.Admitted admitted) {
      client().introduced("http", admitted.principal(), "");
      if (admitted.principal().holdsToken()) {
        TokenExpiry.watch(context().channel(), services());
      }
    }
    watch().receiving(httpContext.config().requestTimeout().toMillis());
    state =
        requestAdmission instanceof RequestAdmission.Answered ? State.REFUSING : State.RECEIVING;
    if (!request.decoderResult().isSuccess()) {
      services().stats().countProtocolError();
      refuseAtOnce();
    } else if (state == State.REFUSING && mayNotBeDiscarded(request)) {
      refuseAtOnce();
    } else if (state == State.RECEIVING && HttpUtil.is100ContinueExpected(request)) {
      transmission().goOn();
    }
  }

  private void resume(HttpRequest request, RequestAdmission.Waiting waiting) {
    if (state != State.WAITING) {
      return;
    }
    admit(request, waiting.outcome(request, httpContext, lastToken));
    while (state != State.WAITING && !early.isEmpty()) {
      HttpContent content = early.removeFirst();
      try {
        take(content);
      } finally {
        content.release();
      }
    }
    if (state == State.RECEIVING || state == State.REFUSING) {
      requestGate.want(true);
    }
  }

  private static boolean mayNotBeDiscarded(HttpRequest request) {
    return HttpUtil.is100ContinueExpected(request)
        || HttpUtil.getContentLength(request, 0L) > MAX_DISCARDED;
  }

  private void take(HttpContent content) {
    switch (state) {
      case WAITING -> early.addLast(content.retain());
      case RECEIVING -> receive(content);
      case REFUSING -> {
        discarded += content.content().readableBytes();
        if (discarded > MAX_DISCARDED || !content.decoderResult().isSuccess()) {
          refuseAtOnce();
        }
      }
      case IDLE, ANSWERING, CLOSING -> {
        return;
      }
    }
    if (content instanceof LastHttpContent
        && (state == State.RECEIVING || state == State.REFUSING)) {
      received();
    }
  }

  private void receive(HttpContent content) {
    if (!content.decoderResult().isSuccess()) {
      services().stats().countProtocolError();
      refuse(Problem.of(HttpResponseStatus.BAD_REQUEST, "the body can't be read").response());
      return;
    }
    ByteBuf bytes = content.content();
    if (!bytes.isReadable()) {
      return;
    }
    watch().received(bytes.readableBytes());
    try {
      if (!(requestAdmission instanceof RequestAdmission.Admitted admitted
          && admitted.route().body())) {
        throw new BlipException.InvalidRequest("this operation takes no body; send none");
      }
      body.append(bytes, HttpUtil.getContentLength(Objects.requireNonNull(head), 0L));
    } catch (BlipException e) {
      refuse(Problem.of(e).response());
    }
  }

  private void refuse(Response response) {
    requestAdmission = new RequestAdmission.Answered(response);
    refuseAtOnce();
  }

  /** Answers without having read the rest of the request, which ends the connection. */
  private void refuseAtOnce() {
    transmission().last();
    received();
  }

  private void received() {
    state = State.ANSWERING;
    requestGate.want(false);
    watch().off();
    HttpRequest request = Objects.requireNonNull(head);
    head = null;
    switch (requestAdmission) {
      case RequestAdmission.Answered answered -> {
        body.release();
        answer(bare(request), answered.response());
      }
      case RequestAdmission.Waiting ignored -> throw new IllegalStateException("not decided yet");
      case RequestAdmission.Upgraded upgraded -> upgrade(request, upgraded.target());
      case RequestAdmission.Admitted admitted -> serve(request, admitted);
    }
  }

  /** The request counts as a connection of its login until it is answered. */
  private void serve(HttpRequest request, RequestAdmission.Admitted admitted) {
    Access access;
    try {
      access = enterRequest(admitted.principal());
    } catch (BlipException e) {
      body.release();
      answer(bare(request), Problem.of(e).response());
      return;
    }
    Exchange current = new Exchange(this, admitted.request(request, body.take()), access);
    exchange = current;
    handle(admitted.route().endpoint(), current);
  }

  /** Creates an exchange for a request that reaches no endpoint. */
  private Exchange bare(HttpRequest request) {
    Exchange bare =
        new Exchange(
            this,
            new Request(request, RequestTarget.NONE, Map.of(), new byte[0]),
            services().anonymousAccess());
    exchange = bare;
    return bare;
  }

  static void handle(Endpoint endpoint, Exchange exchange) {
    try {
      endpoint.handle(exchange);
    } catch (BlipException e) {
      exchange.refuse(e);
    } catch (RuntimeException e) {
      exchange.answer(failure(e).response());
    }
  }

  static Problem failure(RuntimeException reason) {
    LOG.error("event=http_request_failed", reason);
    return new Problem(
        HttpResponseStatus.INTERNAL_SERVER_ERROR,
        ErrorCode.STORAGE_FAILED,
        "the request failed; see the server's log");
  }

  private void upgrade(HttpRequest request, RequestTarget requestTarget) {
    Optional<Response> refused =
        httpContext.upgrade().upgrade(context(), request, requestTarget.query(), services());
    if (refused.isPresent()) {
      answer(bare(request), refused.get());
    } else {
      handOver(context().pipeline());
    }
  }

  /** Passes the bytes after the request to the handler that has replaced this one. */
  private void handOver(ChannelPipeline pipeline) {
    if (pipeline.get(HandshakeTimeout.class) == null) {
      pipeline.addFirst(
          new HandshakeTimeout(httpContext.config().requestTimeout(), services().stats()));
    }
    pipeline.remove(requestGate);
  }

  // ---- answering

  void oweAnswer() {
    requestGate.oweAnswer();
  }

  void answer(Exchange answered, Response response) {
    leave();
    response.problem().ifPresent(problem -> client().refused(problem.cause(), problem.detail()));
    transmission().answer(response).addListener(written -> sent(answered, written.isSuccess()));
  }

  void stream(String contentType, Map<String, String> headers) {
    transmission().stream(contentType, headers);
  }

  void stream(Response head, long bytes) {
    transmission().stream(head, bytes);
  }

  void send(ByteBuf part) {
    transmission().send(part);
  }

  void send(List<byte[]> pieces) {
    transmission().send(pieces);
  }

  boolean isWritable() {
    return context().channel().isWritable();
  }

  void endStream(Exchange ended) {
    transmission().endStream().addListener(written -> sent(ended, written.isSuccess()));
  }

  private void sent(Exchange answered, boolean success) {
    if (exchange != answered) {
      return;
    }
    watch().off();
    endExchange(success);
    // After a failed write, pipelined requests are still handled; PendingInput closes the channel.
    if (!success && (transmission().isLast() || !context().channel().isActive())) {
      closeNow();
    } else if (transmission().isLast()) {
      state = State.CLOSING;
      requestGate.discard();
      transmission().close();
    } else {
      state = State.IDLE;
      watch().receiving(httpContext.config().idleTimeout().toMillis());
      requestGate.want(true);
      executor().worked();
    }
  }

  // ---- the connection

  private void late() {
    switch (state) {
      case WAITING, RECEIVING, REFUSING ->
          refuse(Problem.of(ErrorCode.TIMEOUT, "the request did not arrive in time").response());
      case IDLE, CLOSING -> client().close(Cause.IDLE, "");
      case ANSWERING ->
          client()
              .close(
                  Cause.NOT_READING, "it did not read its response within http.request_timeout_ms");
    }
  }

  @Override
  protected void writable() {
    Exchange current = exchange;
    if (current != null) {
      transmission().writable();
      current.held().writable();
    }
  }

  /** Each request brings its own token, so only one that waits or streams has to end. */
  @Override
  protected void jwtExpired() {
    if (exchange != null) {
      exchange.jwtExpired();
    }
  }

  @Override
  protected void goingDown() {
    if (exchange != null) {
      exchange.held().goingDown();
    }
  }

  @Override
  protected boolean isFlushed() {
    return exchange == null || exchange.held().isFlushed();
  }

  @Override
  protected void finish(Runnable done) {
    if (exchange != null) {
      exchange.held().finish();
    }
    done.run();
  }
}
