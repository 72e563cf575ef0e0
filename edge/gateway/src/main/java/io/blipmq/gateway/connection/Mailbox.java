package io.blipmq.gateway.connection;

import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What other threads have to tell a connection: any thread posts letters, the connection's event
 * loop reads them in the order in which they were posted.
 *
 * <p>Letters are linked to each other, so posting makes no object. The one who posts to an empty
 * box schedules the task that empties it; whoever posts until that task has run rides with it, so
 * that under load one task, and one write to the socket, serves many letters. The compare-and-set
 * of the head publishes what was written to a letter before.
 */
public final class Mailbox {
  private final ChannelExecutor executor;
  private final Runnable delivered;
  private final Consumer<RuntimeException> failed;
  private final Runnable delivery;
  private final AtomicReference<@Nullable Letter> last = new AtomicReference<>();

  /**
   * A box.
   *
   * @param delivered run on the event loop after letters have been read
   * @param failed told on the event loop if reading letters went wrong: the connection's end
   */
  public Mailbox(ChannelExecutor executor, Runnable delivered, Consumer<RuntimeException> failed) {
    this.executor = executor;
    this.delivery = executor.bind(this::deliver);
    this.delivered = delivered;
    this.failed = failed;
  }

  /** Posts a letter that is not in any box. Any thread, never blocks. */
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

  /** Posts a letter unless {@code postOnce} has posted it already and nobody has read it yet. */
  public void postOnce(Letter letter) {
    if (Letter.WAITING.compareAndSet(letter, 0, 1)) {
      post(letter);
    }
  }

  /** Whether the caller is on the event loop that reads the letters. */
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
    } catch (RuntimeException e) {
      failed.accept(e);
    }
    executor.worked();
  }

  /** Something to tell; may be posted again once it is being read. */
  public abstract static class Letter {
    private static final AtomicIntegerFieldUpdater<Letter> WAITING =
        AtomicIntegerFieldUpdater.newUpdater(Letter.class, "waiting");

    private @Nullable Letter before;

    /** 1 from {@link #postOnce} until it is read. */
    private volatile int waiting;

    /** Called on the event loop. */
    protected abstract void read();
  }
}
