package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.internal.LibraryThreads;
import io.blipmq.wire.DeliverDecoder;
import io.blipmq.wire.ServerFrame;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The open consumers of a {@link ClientSession}, and their subscription numbers on the current
 * connection. Event loop only.
 */
final class ConsumerRegistry implements DeliverDecoder.Visitor {
  private final Set<Attachment> wanted = new LinkedHashSet<>();
  private final Map<Integer, Attachment> byNumber = new HashMap<>();
  private final Queue<Runnable> afterRead = new ArrayDeque<>();
  private @Nullable Connection connection;
  private @Nullable Preparation preparation;

  /** The consumers that wait for the preparation before they subscribe on this connection. */
  private final Set<Attachment> deferred = new LinkedHashSet<>();

  private record Preparation(Runnable task, Executor loop) {}

  /** The consumer whose receivers have yet to hear of its latest deliveries. */
  private @Nullable Attachment unsignaled;

  // The DELIVER frame that is being read.
  private @Nullable Attachment receiver;
  private @Nullable CursorState cursorState;
  private List<Delivery> batch = new ArrayList<>();
  private int expected;

  /** Adds a consumer, and attaches it as soon as there is a connection. */
  void add(Attachment attachment) {
    wanted.add(attachment);
    if (connection != null) {
      attachment.attach(connection);
      connection.flush();
    }
  }

  /** Subscribes all consumers on a new connection, and then runs a task. The caller flushes. */
  void connected(Connection to, Runnable then) {
    connection = to;
    Preparation first = preparation;
    if (first == null) {
      wanted.forEach(attachment -> attachment.attach(to));
      then.run();
      return;
    }
    deferred.addAll(wanted);
    var ignored =
        CompletableFuture.runAsync(first.task(), LibraryThreads::dispatch)
            .whenCompleteAsync((done, failure) -> prepared(to, failure, then), first.loop());
  }

  /** See {@link io.blipmq.api.internal.BridgeClient#beforeResubscribing}. */
  void prepareWith(Runnable task, Executor loop) {
    preparation = new Preparation(task, loop);
  }

  private void prepared(Connection to, @Nullable Throwable failure, Runnable then) {
    if (!to.equals(connection)) {
      return;
    }
    if (failure != null) {
      to.close(
          String.valueOf(Objects.requireNonNullElse(failure.getCause(), failure).getMessage()));
      return;
    }
    List<Attachment> due = List.copyOf(deferred);
    deferred.clear();
    due.forEach(attachment -> attachment.attach(to));
    then.run();
    to.flush();
  }

  void lost(BlipException reason) {
    unsignaled = null;
    connection = null;
    byNumber.clear();
    List.copyOf(wanted).stream()
        .filter(attachment -> !deferred.contains(attachment))
        .forEach(attachment -> attachment.lost(reason));
    readComplete();
  }

  /** Runs a task once the frames that have already arrived are handled. */
  void afterRead(Runnable task) {
    afterRead.add(task);
  }

  /** Ends a run of DELIVER frames for one consumer, which wakes its receivers only once. */
  void signal() {
    Attachment due = unsignaled;
    unsignaled = null;
    if (due != null) {
      due.signal();
    }
  }

  void readComplete() {
    for (Runnable task = afterRead.poll(); task != null; task = afterRead.poll()) {
      task.run();
    }
  }

  void attached(int number, Attachment attachment) {
    byNumber.put(number, attachment);
  }

  void removed(int number, Attachment attachment) {
    wanted.remove(attachment);
    deferred.remove(attachment);
    byNumber.remove(number, attachment);
  }

  void end(BlipException reason) {
    List.copyOf(wanted).forEach(attachment -> attachment.end(reason));
  }

  /** Unsubscribes all consumers, because the client is closing. */
  void detach() {
    List.copyOf(wanted).forEach(Attachment::detach);
  }

  /** Handles a subscription's frames other than DELIVER. Ignores those of ended subscriptions. */
  void received(ServerFrame frame) {
    if (frame instanceof ServerFrame.Cursor cursor) {
      Attachment attachment = byNumber.get(cursor.subscription());
      if (attachment != null) {
        attachment.cursor(cursor);
      }
    } else if (frame instanceof ServerFrame.Revoked revoked) {
      Attachment attachment = byNumber.get(revoked.subscription());
      if (attachment != null && !attachment.revoked(revoked)) {
        violated("a revocation for a message that it never delivered");
      }
    } else if (frame instanceof ServerFrame.Canceled canceled) {
      Attachment attachment = byNumber.get(canceled.subscription());
      if (attachment != null) {
        attachment.canceled(canceled);
      }
    } else if (frame instanceof ServerFrame.Notice notice) {
      Attachment attachment = byNumber.get(notice.subscription());
      if (attachment != null && !attachment.noticed(notice)) {
        violated("a notice or a retained value that the client had not asked for");
      }
    } else if (frame instanceof ServerFrame.Closed closed) {
      closed(closed);
    }
  }

  private void closed(ServerFrame.Closed closed) {
    Attachment attachment = byNumber.get(closed.subscription());
    BlipException reason =
        BlipException.of(io.blipmq.api.ErrorCode.of(closed.code()), closed.text());
    if (attachment != null && !(reason instanceof BlipException.ShuttingDown)) {
      attachment.end(reason);
    }
  }

  @Override
  public void begin(int subscription, int cursor, int count) {
    receiver = byNumber.get(subscription);
    if (!Objects.equals(receiver, unsignaled)) {
      signal();
      unsignaled = receiver;
    }
    cursorState = receiver == null ? null : receiver.cursorState(cursor);
    batch = new ArrayList<>(count);
    expected = count;
    if (receiver != null && cursorState == null) {
      violated("a delivery from cursor " + cursor + ", which it never announced");
    }
  }

  @Override
  public void delivery(long offset, int attempt, Message message) {
    Attachment to = receiver;
    CursorState from = cursorState;
    if (to == null || from == null) {
      return;
    }
    if (from.isPattern() == (message.nameOrNull() == null)) {
      receiver = null;
      violated("a delivery whose name does not fit its topic " + from.topic());
      return;
    }
    batch.add(
        new Delivery(from.topic(), from.partition(), offset, attempt, message, to.consumer()));
    if (batch.size() == expected && !to.delivered(from, batch)) {
      violated("more deliveries than it had credit for");
    }
  }

  private void violated(String what) {
    if (connection != null) {
      connection.close("the broker sent " + what);
    }
  }
}
