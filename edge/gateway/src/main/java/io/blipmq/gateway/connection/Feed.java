package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.Cursor;
import io.blipmq.core.subscription.DeliverySink;
import io.netty.buffer.ByteBuf;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A consumer whose deliveries are written to a connection as they come: when the engine says that
 * there may be something, {@link FeedScheduler} polls it straight into the outbound buffer. On the
 * connection's event loop, but {@link #ready}.
 */
public abstract class Feed extends Mailbox.Letter implements DeliverySink {
  /** Messages in one poll, so that one feed does not keep the others waiting. */
  private static final int POLL_MESSAGES = 512;

  /** Credit where the client does not limit it; what is used is given again in time. */
  private static final int UNLIMITED = 1 << 30;

  private final FeedScheduler scheduler;
  private @Nullable ConsumerState attached;
  private boolean unlimited;
  private int unlimitedUsed;
  private Polled polled = Polled.WAITS;

  /** Whether it is polled at all: from its start until it is removed. */
  boolean started;

  /** Whether it is on the list of those to be polled. */
  boolean active;

  protected Feed(FeedScheduler scheduler) {
    this.scheduler = scheduler;
  }

  // ---- for the protocol

  /**
   * Writes one message, or leaves it out. Called under the subscription's lock: must not block.
   *
   * @return false if the client takes no more until {@link FeedScheduler#unblock}; then the message
   *     comes again
   */
  protected abstract boolean write(
      ByteBuf out, Cursor cursor, long offset, int attempt, QoS qos, Message message);

  /** A poll is over: completes what {@link #write} has begun. */
  protected void polled() {}

  /** The consumer has ended by itself: its topic has been deleted, or the broker shuts down. */
  protected abstract void ended(BlipException reason);

  /** Gives it its consumer, which may have said already that it is ready. It does not begin yet. */
  public final void attach(ConsumerState consumer) {
    attached = consumer;
    consumer.peer(scheduler.outbound()::peer);
  }

  public final ConsumerState consumer() {
    return Objects.requireNonNull(attached);
  }

  /** Gives it its consumer, and begins to write what there is, however much. */
  public final void start(ConsumerState consumer) {
    attach(consumer);
    start();
  }

  /** Begins to write what there is, however much. */
  public final void start() {
    unlimited = true;
    start(UNLIMITED, 0);
  }

  /** Begins to write as much as the client allows here, and by the consumer's credit later. */
  public final void start(int messages, long bytes) {
    started = true;
    consumer().addCredit(messages, bytes);
    ready();
  }

  /** A poll may find something. Any thread. */
  public final void ready() {
    scheduler.mailbox().postOnce(this);
  }

  // ---- polling

  @Override
  protected final void read() {

    scheduler.activate(this);
  }

  /** What a poll came to. */
  enum Polled {
    /** Nothing more for now: the engine says when there is. */
    WAITS,
    /** There may be more. */
    MORE,
    /** There is more, which the client does not take for now. */
    BLOCKED,
    /** The consumer has ended. */
    ENDED
  }

  /** Writes what is there, as long as there is room. */
  final Polled poll() {
    polled = Polled.WAITS;

    ConsumerState consumer = consumer();
    int taken;
    try {
      taken = consumer.poll(this, POLL_MESSAGES);
    } finally {
      polled();
    }
    if (unlimited) {
      refill(taken);
    }
    if (taken == POLL_MESSAGES) {
      return Polled.MORE;
    }
    return taken == 0 && consumer.ended().isPresent() ? Polled.ENDED : polled;
  }

  private void refill(int taken) {
    unlimitedUsed += taken;
    if (unlimitedUsed >= UNLIMITED / 2) {
      consumer().addCredit(unlimitedUsed, 0);
      unlimitedUsed = 0;
    }
  }

  @Override
  public final boolean accept(Cursor cursor, long offset, int attempt, QoS qos, Message message) {
    if (scheduler.outbound().isFull()) {
      polled = Polled.MORE;
      return false;
    }
    if (!write(scheduler.outbound().buffer(), cursor, offset, attempt, qos, message)) {
      polled = Polled.BLOCKED;
      return false;
    }
    return true;
  }
}
