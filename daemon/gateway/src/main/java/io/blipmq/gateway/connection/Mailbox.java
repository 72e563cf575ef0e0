package io.blipmq.gateway.connection;

import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes notifications ("letters") from any thread to a connection's event loop, which reads them
 * in the order in which they were posted.
 *
 * <p>Letters form an intrusive linked list, so posting does not allocate. Posting to an empty
 * mailbox schedules a task that drains it, and later letters share that task. Under load, one task
 * and one socket write therefore serve many letters. The compare-and-set of the head makes earlier
 * writes to a letter visible to the reader.
 */
public final class Mailbox {
  private final ChannelExecutor executor;
  private final Runnable delivered;
  private final Consumer<Throwable> failed;
  private final Runnable delivery;
  private final AtomicReference<@Nullable Letter> last = new AtomicReference<>();

  /**
   * Creates a mailbox.
   *
   * @param delivered runs on the event loop after notifications have been read
   * @param failed receives an exception from {@link Letter#read}, and must end the connection
   */
  public Mailbox(ChannelExecutor executor, Runnable delivered, Consumer<Throwable> failed) {
    this.executor = executor;
    this.delivery = executor.bind(this::deliver);
    this.delivered = delivered;
    this.failed = failed;
  }

  /** Posts a notification that is not in any mailbox. Any thread; never blocks. */
  public void post(Letter letter) {
    Letter before;
    do {
      before = last.get();
      letter.before = before;
    } while (!last.compareAndSet(before, letter));
    if (before == null) {
      executor.submit(delivery);
    }
  }

  /** Posts a notification, unless an earlier {@code postOnce} of it is still unread. */
  public void postOnce(Letter letter) {
    if (Letter.WAITING.compareAndSet(letter, 0, 1)) {
      post(letter);
    }
  }

  ChannelExecutor executor() {
    return executor;
  }

  /** Whether the caller is on the event loop that reads this mailbox. */
  boolean inEventLoop() {
    return executor.inEventLoop();
  }

  private void deliver() {
    Letter letter = last.getAndSet(null);
    Letter first = null;
    while (letter != null) {
      Letter before = letter.before;
      letter.before = first;
      first = letter;
      letter = before;
    }
    try {
      while (first != null) {
        Letter next = first.before;
        first.before = null;
        if (first.waiting != 0) {
          first.waiting = 0;
        }
        first.read();
        first = next;
      }
      delivered.run();
    } catch (RuntimeException | Error e) {
      failed.accept(e);
    }
    executor.worked();
  }

  /** A notification. It may be posted again once {@link #read} has begun. */
  public abstract static class Letter {
    private static final AtomicIntegerFieldUpdater<Letter> WAITING =
        AtomicIntegerFieldUpdater.newUpdater(Letter.class, "waiting");

    private @Nullable Letter before;

    /** 1 from {@link #postOnce} until this notification is read; otherwise 0. */
    private volatile int waiting;

    /** Called on the event loop. */
    protected abstract void read();
  }
}
