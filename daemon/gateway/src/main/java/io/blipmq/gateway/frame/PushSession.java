package io.blipmq.gateway.frame;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.Worker;
import io.blipmq.core.port.Serials;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.FeedScheduler;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.gateway.connection.StreamConnection;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ClientFrameDecoder;
import io.blipmq.wire.FrameDescriptor;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.ServerFrameEncoder;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A session of protocol version 2. On the connection's event loop. */
final class PushSession implements FrameSession {
  /** How often bookmarks move over idle time and filtered messages. */
  private static final long ADVANCE_SECONDS = 10;

  private final GatewayServices services;
  private final StreamConnection connection;
  private final OutboundBuffer outbound;
  private final Mailbox mailbox;
  private final PublishRequests publishes;
  private final AdminRequests admin;
  private final FeedScheduler scheduler;
  private final Map<Integer, PushSubscription> subscriptions = new HashMap<>();
  private final Worker worker = Worker.remote();
  private int lastSubscription;
  private @Nullable Future<?> advancing;

  private final Mailbox.Letter advance =
      new Mailbox.Letter() {
        @Override
        protected void read() {
          if (outbound.writable()) {
            subscriptions.values().forEach(PushSubscription::advance);
          }
          advanceLater();
        }
      };

  PushSession(StreamConnection connection) {
    this.connection = connection;
    this.services = connection.services();
    this.outbound = connection.outbound();
    this.mailbox = connection.mailbox();
    this.scheduler = connection.scheduler();
    this.publishes = new PublishRequests(connection);
    this.admin = new AdminRequests(connection);
  }

  FeedScheduler scheduler() {
    return scheduler;
  }

  // ---- requests

  @Override
  public void frame(int type, long correlationId, ByteBuf payload) {
    Access access = connection.access();
    if (type == FrameDescriptor.PUBLISH) {
      publishes.publish(access, correlationId, payload);
      return;
    }
    publishes.publishGathered();
    switch (ClientFrameDecoder.decode(type, payload)) {
      case ClientFrame.Credit f ->
          require(f.subscription()).consumer().addCredit(f.messages(), f.bytes());
      case ClientFrame.Ack f -> recorded(correlationId, require(f.subscription()), ack(f));
      case ClientFrame.Return f -> {
        PushSubscription subscription = require(f.subscription());
        long missing = giveBack(f);
        subscription.tellOfRevoked();
        recorded(correlationId, subscription, missing);
      }
      case ClientFrame.Progress f -> progress(correlationId, f);
      case ClientFrame.Subscribe f -> subscribe(correlationId, f);
      case ClientFrame.Unsubscribe f -> unsubscribe(correlationId, f.subscription());
      case ClientFrame.Seek f -> {
        PushSubscription subscription = require(f.subscription());
        admin.seek(subscription.consumer(), f.position());
        subscription.moved();
        recorded(correlationId, subscription, 0);
      }
      case ClientFrame.Commit f -> {
        PushSubscription subscription = require(f.subscription());
        subscription.consumer().settle(f.what(), "");
        subscription.tellOfRevoked();
        subscription.advance();
        recorded(correlationId, subscription, 0);
      }
      case ClientFrame.Positions f ->
          admin.positions(correlationId, require(f.subscription()).positions());
      case ClientFrame.Ping f ->
          ServerFrameEncoder.encode(outbound.buffer(), correlationId, new ClientFrame.Pong());
      case ClientFrame.Pong f -> {}
      case ClientFrame.Hello f -> throw FrameConnection.unknown(type);
      case ClientFrame.Auth f -> throw FrameConnection.unknown(type);
      case ClientFrame.SubscriptionDelete f ->
          admin.change(correlationId, it -> it.deleteGroup(f.pattern(), f.group()));
      case ClientFrame.TopicCreate f ->
          admin.change(correlationId, it -> it.create(f.topic(), f.options()));
      case ClientFrame.TopicAlter f ->
          admin.change(correlationId, it -> it.alter(f.topic(), f.options()));
      case ClientFrame.TopicDelete f -> admin.change(correlationId, it -> it.delete(f.topic()));
      case ClientFrame.Stats f -> admin.stats(correlationId, f);
      case ClientFrame.Resend f ->
          admin.count(correlationId, it -> it.resendDeadLetters(f.topic(), f.group()));
      case ClientFrame.DelayedCancel f ->
          admin.count(correlationId, it -> it.cancelDelayed(f.topic(), f.key()));
      case ClientFrame.Call f -> admin.call(correlationId, f);
    }
  }

  @Override
  public void framesRead() {
    publishes.publishGathered();
  }

  private void subscribe(long correlationId, ClientFrame.Subscribe frame) {
    int id = Serials.nextNumber(lastSubscription, subscriptions::containsKey);
    PushSubscription subscription =
        frame.bookmark().isPresent()
            ? new ResumableSubscription(id, this, outbound, services.limits())
            : new PushSubscription(id, this, outbound, services.limits());
    subscription.sendNames(frame);
    if (frame.hearsAges()) {
      subscription.sendAges(services.broker());
    }
    ConsumerState consumer = subscription.open(connection, frame);
    consumer.workerName(frame.worker());
    if (frame.reportsProgress()) {
      // Only clients that report progress know to unsubscribe to avoid counting as lost workers.
      consumer.join(worker);
      consumer.expectReports();
    } else {
      consumer.lacksProgress();
    }
    if (frame.bookmark().isPresent() && advancing == null) {
      advanceLater();
    }
    lastSubscription = id;
    subscriptions.put(id, subscription);
    if (frame.running().isEmpty() || !consumer.keepsLeases()) {
      var answer = subscription.subscribed();
      services
          .broker()
          .afterRecorded(consumer, new SubscribeAnswer(correlationId, subscription, frame, answer));
      return;
    }
    List<ConsumerState.Running> running =
        frame.running().get().stream()
            .map(one ->
                new ConsumerState.Running(
                    one.topic(), one.partition(), one.offset(), one.attempt()))
            .toList();
    var ignored =
        consumer
            .resume(running)
            .thenAccept(cursors -> {
              var answer = new ServerFrame.Subscribed(id, Optional.of(cursors));
              services
                  .broker()
                  .afterRecorded(
                      consumer, new SubscribeAnswer(correlationId, subscription, frame, answer));
            });
  }

  private void advanceLater() {
    if (!connection.isClosing()) {
      advancing =
          connection
              .executor()
              .schedule(() -> mailbox.postOnce(advance), ADVANCE_SECONDS, TimeUnit.SECONDS);
    }
  }

  /** Writes SUBSCRIBED, and then applies the initial credit. */
  private final class SubscribeAnswer extends RecordedAnswer {
    private final PushSubscription subscription;
    private final ClientFrame.Subscribe frame;
    private final List<Integer> announced;

    SubscribeAnswer(
        long correlationId,
        PushSubscription subscription,
        ClientFrame.Subscribe frame,
        ServerFrame.Subscribed answer) {
      super(mailbox, outbound, correlationId, answer);
      this.announced = answer.resumed().orElse(List.of());
      this.subscription = subscription;
      this.frame = frame;
    }

    @Override
    protected void read() {
      super.read();
      if (subscriptions.get(subscription.id()) != subscription) {
        return;
      }
      if (hasFailed()) {
        remove(subscription);
      } else {
        announced.forEach(subscription::announced);
        if (frame.hearsCancels()) {
          subscription
              .consumer()
              .onCancel(
                  (cursor, topic, offset, attempt) -> canceled(subscription, cursor.id(), offset));
        }
        subscription.countsBytes = frame.creditBytes() > 0;
        subscription.start(frame.creditMessages(), frame.creditBytes());
      }
    }
  }

  private void unsubscribe(long correlationId, int id) {
    PushSubscription subscription = require(id);
    remove(subscription);
    recorded(correlationId, subscription, 0);
  }

  private void remove(PushSubscription subscription) {
    subscriptions.remove(subscription.id());
    scheduler.remove(subscription);
  }

  private PushSubscription require(int id) {
    PushSubscription subscription = subscriptions.get(id);
    if (subscription == null) {
      throw new BlipException.SubscriptionNotFound(
          "this connection has no subscription " + Integer.toUnsignedString(id));
    }
    return subscription;
  }

  private long ack(ClientFrame.Ack frame) {
    ConsumerState consumer = require(frame.subscription()).consumer();
    long missing = 0;
    for (ClientFrame.Range range : frame.ranges()) {
      missing +=
          frame.through()
              ? consumer.settle(range.cursor(), 0, range.to(), Disposition.ACCEPT_THROUGH)
              : consumer.settle(range.cursor(), checkedFrom(range), range.to(), Disposition.ACCEPT);
    }
    return missing;
  }

  private long giveBack(ClientFrame.Return frame) {
    Disposition how =
        switch (frame.action()) {
          case ClientFrame.Action.GiveUp giveUp -> new Disposition.Reject(frame.reason());
          case ClientFrame.Action.Retry retry ->
              Disposition.retry(retry.delay().map(Duration::toMillis).orElse(-1L), frame.reason());
        };
    return settle(require(frame.subscription()).consumer(), frame.ranges(), how);
  }

  /** Returns how many offsets of the ranges were not in flight. */
  private long settle(ConsumerState consumer, List<ClientFrame.Range> ranges, Disposition how) {
    long missing = 0;
    for (ClientFrame.Range range : ranges) {
      missing += consumer.settle(range.cursor(), checkedFrom(range), range.to(), how);
    }
    return missing;
  }

  /** Handles PROGRESS. It is answered immediately, because it is not journaled. */
  private void progress(long correlationId, ClientFrame.Progress frame) {
    PushSubscription subscription = require(frame.subscription());
    ConsumerState consumer = subscription.consumer();
    consumer.alive();
    long missing = 0;
    switch (frame.kind()) {
      case STARTED -> missing = settle(consumer, frame.ranges(), Disposition.START);
      case RESTART -> missing = settle(consumer, frame.ranges(), Disposition.RESTART);
      case EXTEND -> {
        for (ClientFrame.Range range : frame.ranges()) {
          missing +=
              consumer.settle(
                  range.cursor(), checkedFrom(range), range.to(), Disposition.extend(frame.time()));
        }
      }
      case EXTEND_UP_TO -> {
        consumer.extendUpTo(frame.time());
        consumer.concurrency(frame.ranges().isEmpty() ? 0 : frame.ranges().getFirst().to());
      }
      case RELEASE -> {
        consumer.release();
        subscription.tellOfRevoked();
      }
    }
    if (correlationId != 0) {
      ServerFrameEncoder.encode(outbound.buffer(), correlationId, new ServerFrame.Ok(missing));
    }
  }

  private static long checkedFrom(ClientFrame.Range range) {
    if (range.from() > range.to()) {
      throw new BlipException.InvalidRequest(
          "range from " + range.from() + " to " + range.to() + "; the end is included");
    }
    return range.from();
  }

  /** Answers OK once the journal has the settlement, if the client asked for an answer. */
  private void recorded(long correlationId, PushSubscription subscription, long value) {
    if (correlationId != 0) {
      subscription
          .consumer()
          .afterRecorded(
              new RecordedAnswer(mailbox, outbound, correlationId, new ServerFrame.Ok(value)));
    }
  }

  // ---- delivering

  /** Rejects a delivery that cannot be encoded, after the current poll. */
  void undeliverable(PushSubscription subscription, int cursor, long offset) {
    connection
        .executor()
        .execute(() ->
            subscription
                .consumer()
                .settle(
                    cursor,
                    offset,
                    offset,
                    new Disposition.Reject(
                        "its key or a header is too long for the native protocol")));
  }

  /** Returns the byte credit of a message that the client never got, after the current poll. */
  void refund(PushSubscription subscription, int bytes) {
    connection.executor().execute(() -> subscription.consumer().addCredit(0, bytes));
  }

  /** Writes CANCELED on the event loop. Any thread. */
  private void canceled(PushSubscription subscription, int cursor, long offset) {
    var frame = new ServerFrame.Canceled(subscription.id(), cursor, offset);
    mailbox.post(
        new Mailbox.Letter() {
          @Override
          protected void read() {
            ServerFrameEncoder.encode(outbound.buffer(), 0, frame);
          }
        });
  }

  /** Ends a subscription after the current poll. */
  void endSoon(PushSubscription subscription, BlipException reason) {
    mailbox.post(
        new Mailbox.Letter() {
          @Override
          protected void read() {
            if (subscriptions.get(subscription.id()) == subscription) {
              ended(subscription, reason);
            }
          }
        });
  }

  void ended(PushSubscription subscription, BlipException reason) {
    remove(subscription);
    ServerFrameEncoder.encode(
        outbound.buffer(),
        0,
        new ServerFrame.Closed(
            subscription.id(), reason.code().number(), String.valueOf(reason.getMessage())));
  }

  // ---- the connection

  /** While a shutdown lets clients settle their deliveries, sends no new ones. */
  @Override
  public void writeDue() {
    admin.writable();
    if (!scheduler.isDraining()) {
      scheduler.deliver();
    }
  }

  @Override
  public void goingDown() {
    subscriptions.values().forEach(PushSubscription::advance);
    ServerFrameEncoder.encode(
        outbound.buffer(),
        0,
        new ServerFrame.Goodbye(
            ErrorCode.SHUTTING_DOWN.number(),
            "the server is shutting down; settle your deliveries, and connect again later"));
    outbound.flush();
  }

  @Override
  public void closed() {
    admin.closed();
    if (advancing != null) {
      advancing.cancel(false);
    }
    if (!services.goingDown().get()) {
      // A client that closes normally has unsubscribed, so any remaining consumers were lost.
      worker.lose();
    }
    subscriptions.clear();
  }
}
