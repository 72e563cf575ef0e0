package io.blipmq.gateway.frame;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.QoS;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.BridgeClient;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.Broker;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.gateway.connection.Feed;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.gateway.connection.StreamConnection;
import io.blipmq.gateway.connection.config.Limits;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.DeliverEncoder;
import io.blipmq.wire.MessageEncoder;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.ServerFrameEncoder;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A subscription of version 2, which writes its messages as DELIVER frames, one for each cursor. On
 * the connection's event loop.
 *
 * <p>The cursor of a pattern topic has messages of many names, so each message carries its name
 * unless it has that of the one before it. A client that has not asked for names can read only one:
 * the cursor is announced under that name. If it reads more, the first such message ends its
 * subscription.
 */
sealed class PushSubscription extends Feed permits ResumableSubscription {
  private static final int NO_CURSOR = 0;
  private static final int MIN_SWEEP_SIZE = 64;

  /** The most ranges in one REVOKED frame. */
  private static final int MAX_RANGES = 8_192;

  private final int id;
  private final PushSession session;
  private final OutboundBuffer outbound;
  private final Limits limits;

  /** The cursors that the client knows. */
  private final CursorIds announced = new CursorIds();

  private int sweepAtSize = MIN_SWEEP_SIZE;
  private int cursorId = NO_CURSOR;

  /** The topic of the open frame, if it is light. Its cursor ends with the frame. */
  private @Nullable String lightTopic;

  private final List<ClientFrame.Range> revoked = new ArrayList<>(0);
  private int frameStart;
  private int frameCount;

  /** The broker, if the client wants the ages of messages by its clock. */
  private @Nullable Broker aging;

  /** The name of the last message in the open frame; null if it has none. */
  private @Nullable String lastName;

  private boolean readsNames;

  /** The subscribed name, if the client reads only one and has not asked for names. */
  private @Nullable String onlyName;

  /** Whether the subscription is ending, because the client cannot take a message's name. */
  private boolean refused;

  /** Whether the client has limited its credit in bytes. */
  boolean countsBytes;

  PushSubscription(int id, PushSession session, OutboundBuffer outbound, Limits limits) {
    super(session.scheduler());
    this.id = id;
    this.session = session;
    this.outbound = outbound;
    this.limits = limits;
  }

  int id() {
    return id;
  }

  /** Attaches the consumer that a SUBSCRIBE asks for. */
  ConsumerState open(StreamConnection connection, ClientFrame.Subscribe frame) {
    Broker broker = connection.services().broker();
    Optional<String> group = frame.options().group();
    boolean vanished =
        frame.resumes() && group.isPresent() && !broker.hasGroup(frame.pattern(), group.get());
    ConsumerState consumer = connection.subscribe(frame.pattern(), frame.options(), this);
    if (vanished) {
      // The refusal tells the client, which then joins the new group.
      consumer.recreatedGroup();
      session.scheduler().remove(this);
      throw new BlipException.SubscriptionNotFound(
          "group %s of %s no longer existed, and has been created again"
              .formatted(group.orElse(""), frame.pattern()));
    }
    if (frame.resumes() && group.isEmpty()) {
      consumer.skipLaterPartitions();
    }
    return consumer;
  }

  /** Sends ages from now on, by this broker's clock. */
  final void sendAges(Broker broker) {
    aging = broker;
  }

  /** Notes how the client can get the names of a pattern topic. */
  final void sendNames(ClientFrame.Subscribe frame) {
    readsNames = frame.readsNames();
    String pattern = frame.pattern();
    boolean isOne = !Patterns.hasWildcard(pattern) && !pattern.contains(BridgeClient.SEPARATOR);
    onlyName = isOne && !readsNames ? pattern : null;
  }

  /** Returns the positions under the topics that the cursors are announced with. */
  final List<Position> positions() {
    List<Position> all = consumer().positions();
    String name = onlyName;
    if (name == null) {
      return all;
    }
    List<Position> own = all.stream().filter(at -> !TopicName.isPattern(at.topic())).toList();
    return own.isEmpty() ? all.stream().map(at -> renamed(at, name)).toList() : own;
  }

  private static Position renamed(Position at, String name) {
    return new Position(
        name, at.partition(), at.committed(), at.next(), at.end(), at.lag(), at.oldestUnsettled());
  }

  /** Returns the answer to a SUBSCRIBE that carries no deliveries over. */
  ServerFrame.Subscribed subscribed() {
    return new ServerFrame.Subscribed(id);
  }

  /** Writes the marker of a seek. */
  void moved() {
    ServerFrameEncoder.encode(outbound.buffer(), 0, ServerFrame.Cursor.moved(id));
  }

  /** Tells a client that keeps its own position how far it has come without deliveries. */
  void advance() {}

  /** Handles a message that cannot be encoded. */
  void undeliverable(int cursor, long offset) {
    session.undeliverable(this, cursor, offset);
  }

  /** Notes that SUBSCRIBED has told the client which partition a cursor's number stands for. */
  void announced(int cursor) {
    announced.add(cursor);
  }

  @Override
  protected void polled() {
    endFrame();
    tellRevoked();
    if (announced.size() >= sweepAtSize) {
      if (announced.size() > consumer().partitionCount()) {
        announced.sweep(consumer()::removeGoneCursors);
      }
      sweepAtSize = MIN_SWEEP_SIZE + 2 * announced.size();
    }
  }

  @Override
  protected void ended(BlipException reason) {
    session.ended(this, reason);
  }

  @Override
  public void revoked(Cursor cursor, long offset) {
    if (!revoked.isEmpty()) {
      ClientFrame.Range last = revoked.getLast();
      if (last.cursor() == cursor.id() && last.to() + 1 == offset) {
        revoked.set(revoked.size() - 1, new ClientFrame.Range(cursor.id(), last.from(), offset));
        return;
      }
    }
    revoked.add(new ClientFrame.Range(cursor.id(), offset, offset));
  }

  @Override
  public void gone(Cursor cursor) {
    if (announced.remove(cursor.id())) {
      tellRevoked();
      writeGone(cursor.id(), cursor.topicContinues());
    }
  }

  private void writeGone(int cursor, boolean topicContinues) {
    ServerFrameEncoder.encode(
        outbound.buffer(), 0, ServerFrame.Cursor.gone(id, cursor, topicContinues));
  }

  /** Tells the client immediately which deliveries were revoked. */
  void tellOfRevoked() {
    consumer().showRevoked(this);
    tellRevoked();
  }

  /** Writes the REVOKED frames, which must precede any later delivery. */
  private void tellRevoked() {
    if (revoked.size() > MAX_RANGES) {
      // Revokes the latest first, so that the client never sees a gap in a key between two frames.
      revoked.sort(Comparator.comparingLong(ClientFrame.Range::from).reversed());
    }
    while (!revoked.isEmpty()) {
      List<ClientFrame.Range> some = revoked.subList(0, Math.min(revoked.size(), MAX_RANGES));
      ServerFrameEncoder.encode(outbound.buffer(), 0, new ServerFrame.Revoked(id, some));
      some.clear();
    }
  }

  @Override
  protected boolean write(
      ByteBuf out, DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
    BrokerTopic topic = onlyName == null ? cursor.brokerTopic() : null;
    String name = topic != null && topic.isPattern() ? topic.nameOf(message) : null;
    if (name != null && !readsNames) {
      refuse(cursor.topic());
      return false;
    }
    if (cursor.id() != cursorId
        || (lightTopic != null && !lightTopic.equals(cursor.topic()))
        || frameIsFull(out, message)) {
      endFrame();
      beginFrame(out, cursor);
    }
    int before = out.writerIndex();
    try {
      DeliverEncoder.append(out, offset, attempt, qos, message, ageMillis(message));
      if (name != null && !name.equals(lastName)) {
        DeliverEncoder.name(out, before, name);
        lastName = name;
      }
      frameCount++;
    } catch (BlipException.InvalidRequest e) {
      // The key or a header's name is too long for the protocol, so no native client can get this
      // message.
      out.writerIndex(before);
      undeliverable(cursor.id(), offset);
      if (countsBytes) {
        session.refund(this, message.size());
      }
    }
    return true;
  }

  private void refuse(String topic) {
    if (!refused) {
      refused = true;
      session.endSoon(
          this,
          new BlipException.InvalidRequest(
              "topic %s stores many names, which this client cannot tell apart; upgrade the client,"
                      .formatted(topic)
                  + " or subscribe to one name"));
    }
  }

  /** Returns the age to send. A client needs it only to know how much of a TTL is left. */
  final long ageMillis(Message message) {
    return aging == null || message.ttlMillis() == 0
        ? MessageEncoder.NO_AGE
        : Math.max(0, aging.clock().ageMillis(message.receivedMillis()));
  }

  private boolean frameIsFull(ByteBuf out, Message message) {
    return frameCount >= limits.maxBatch()
        || (frameCount > 0
            && (long) out.writerIndex() - frameStart + message.size() > limits.maxBatchBytes());
  }

  private void beginFrame(ByteBuf out, DeliverySource cursor) {
    tellRevoked();
    lightTopic = cursor.id() == DeliverySource.LIGHT_ID ? cursor.topic() : null;
    if (lightTopic != null || announced.add(cursor.id())) {
      String topic = onlyName == null ? cursor.topic() : onlyName;
      ServerFrameEncoder.encode(
          out, 0, new ServerFrame.Cursor(id, cursor.id(), cursor.partitionIndex(), topic));
    }
    lastName = null;
    cursorId = cursor.id();
    frameStart = DeliverEncoder.begin(out, id, cursorId);
    frameCount = 0;
  }

  /** Completes the open DELIVER frame, if there is one. */
  final void endFrame() {
    if (cursorId == NO_CURSOR) {
      return;
    }
    ByteBuf out = outbound.buffer();
    if (frameCount == 0) {
      out.writerIndex(frameStart);
    } else {
      DeliverEncoder.end(out, frameStart, frameCount);
    }
    if (lightTopic != null) {
      writeGone(cursorId, true);
      lightTopic = null;
    }
    cursorId = NO_CURSOR;
  }
}
