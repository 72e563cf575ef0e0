package io.blipmq.gateway.frame;

import io.blipmq.api.BlipException;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.internal.BridgeClient;
import io.blipmq.core.access.Subscriber;
import io.blipmq.core.access.SubscriberSink;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.gateway.connection.StreamConnection;
import io.blipmq.gateway.connection.config.Limits;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.ServerFrameEncoder;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A subscription without a group whose client has asked for bookmarks. It also writes gaps and
 * retained values, and a bookmark after each poll. On the connection's event loop.
 */
final class ResumableSubscription extends PushSubscription implements SubscriberSink {
  private final OutboundBuffer outbound;
  private @Nullable Subscriber subscriber;
  private String lastBookmark = "";

  ResumableSubscription(int id, PushSession session, OutboundBuffer outbound, Limits limits) {
    super(id, session, outbound, limits);
    this.outbound = outbound;
  }

  @Override
  ConsumerState open(StreamConnection connection, ClientFrame.Subscribe frame) {
    Optional<String> after = frame.bookmark().filter(text -> !text.isEmpty());
    List<String> patterns = List.of(frame.pattern().split(BridgeClient.SEPARATOR, -1));
    if (patterns.size() > 1
        && (frame.options().capacity() != 0 || frame.options().overflow().isPresent())) {
      throw new BlipException.InvalidRequest(
          "a subscription of several patterns has the broker's capacity and overflow policy; omit"
              + " them");
    }
    ConsumerState consumer =
        connection.subscribe(
            patterns.getFirst(),
            frame.options(),
            this,
            broker -> {
              subscriber =
                  frame.readsLight()
                      ? broker.follow(patterns, frame.options(), after, this::ready)
                      : broker.followByCursors(patterns, frame.options(), after, this::ready);
              subscriber.needCompleteBookmarks();
              return subscriber.consumer();
            });
    if (frame.resumes() && after.isEmpty()) {
      consumer.skipLaterPartitions();
    }
    return consumer;
  }

  private Subscriber subscriber() {
    return Objects.requireNonNull(subscriber);
  }

  @Override
  ServerFrame.Subscribed subscribed() {
    lastBookmark = subscriber().bookmark().orElse("");
    return new ServerFrame.Subscribed(id(), Optional.empty(), Optional.of(lastBookmark));
  }

  @Override
  protected int take(int max) {
    return subscriber().poll(this, max);
  }

  @Override
  protected void polled() {
    super.polled();
    writeBookmark();
  }

  @Override
  void moved() {
    super.moved();
    lastBookmark = "";
    writeBookmark();
  }

  @Override
  void advance() {
    if (isStarted()) {
      subscriber().advance();
      writeBookmark();
    }
  }

  private void writeBookmark() {
    String bookmark = subscriber().bookmark().orElse(lastBookmark);
    // A client forgets the deliveries before a bookmark, and could not recognize their repeats.
    if (!bookmark.equals(lastBookmark) && !subscriber().bookmarkLags()) {
      lastBookmark = bookmark;
      write(new ServerFrame.Bookmark(id(), bookmark));
    }
  }

  @Override
  void undeliverable(int cursor, long offset) {
    super.undeliverable(cursor, offset);
    gap(Gap.certain("a message's key or header is too long for the native protocol"));
  }

  @Override
  public void gap(Gap gap) {
    write(new ServerFrame.Missed(id(), gap));
  }

  @Override
  public void syncing() {
    write(new ServerFrame.Scan(id(), false));
  }

  @Override
  public void synced() {
    write(new ServerFrame.Scan(id(), true));
  }

  @Override
  public boolean retained(String topic, int partition, long offset, Message message) {
    if (!hasRoom()) {
      return false;
    }
    endFrame();
    ByteBuf out = outbound.buffer();
    int before = out.writerIndex();
    try {
      write(new ServerFrame.Retained(id(), topic, partition, offset, message, ageMillis(message)));
    } catch (BlipException.InvalidRequest e) {
      out.writerIndex(before);
      gap(Gap.certain("the retained value of " + topic + " is too long for the native protocol"));
    }
    return true;
  }

  private void write(ServerFrame.Notice notice) {
    endFrame();
    ServerFrameEncoder.encode(outbound.buffer(), 0, notice);
  }
}
