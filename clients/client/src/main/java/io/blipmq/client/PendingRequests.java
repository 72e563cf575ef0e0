package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Position;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.StatsReply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A consumer's request that waits to be sent. Requests keep the application's order. */
sealed interface PendingRequests {
  /** Returns the frame for the given subscription number. */
  ClientFrame frame(int subscription);

  /** Returns the handler of the response; empty if the broker need not respond. */
  Optional<? extends ReplyHandler> reply();

  /** Acknowledges deliveries. */
  record Accept(boolean through, Ranges ranges, Optional<Reply> reply) implements PendingRequests {
    @Override
    public ClientFrame frame(int subscription) {
      return new ClientFrame.Ack(subscription, through, ranges.toList());
    }
  }

  /** Retries or rejects deliveries. */
  record GiveBack(ClientFrame.Action action, Ranges ranges, String reason, Optional<Reply> reply)
      implements PendingRequests {
    @Override
    public ClientFrame frame(int subscription) {
      return new ClientFrame.Return(subscription, action, ranges.toList(), reason);
    }
  }

  /** Reports progress on deliveries that the application is working on. */
  record Report(ClientFrame.Progress.Kind kind, Duration time, Ranges ranges, Optional<Reply> reply)
      implements PendingRequests {
    @Override
    public ClientFrame frame(int subscription) {
      return new ClientFrame.Progress(subscription, kind, time, ranges.toList());
    }
  }

  /** Seeks to a position. */
  record Move(StartPosition position, Reply mover) implements PendingRequests {
    @Override
    public Optional<Reply> reply() {
      return Optional.of(mover);
    }

    /**
     * Returns a handler that, on success, passes the position on before it completes the future.
     */
    ReplyHandler answer(Consumer<StartPosition> first) {
      return new ReplyHandler() {
        @Override
        public void succeeded(ServerFrame frame) {
          first.accept(position);
          mover.succeeded(frame);
        }

        @Override
        public void failed(BlipException reason) {
          mover.failed(reason);
        }
      };
    }

    @Override
    public ClientFrame frame(int subscription) {
      return new ClientFrame.Seek(subscription, position);
    }
  }

  /** Commits a partition up to an offset. */
  record Commit(Settlement.Commit what, Reply waiter) implements PendingRequests {
    @Override
    public Optional<Reply> reply() {
      return Optional.of(waiter);
    }

    @Override
    public ClientFrame frame(int subscription) {
      return new ClientFrame.Commit(subscription, what);
    }
  }

  /** Asks for the subscription's positions. */
  record Ask(Positions answer) implements PendingRequests {
    @Override
    public Optional<Positions> reply() {
      return Optional.of(answer);
    }

    @Override
    public ClientFrame frame(int subscription) {
      return new ClientFrame.Positions(subscription);
    }
  }

  /** Collects the positions, which may arrive in several frames. */
  record Positions(CompletableFuture<List<Position>> future, List<Position> soFar)
      implements ReplyHandler {
    @Override
    public void succeeded(ServerFrame frame) {
      if (frame instanceof StatsReply part) {
        soFar.addAll(part.positions());
        if (part.last()) {
          future.complete(List.copyOf(soFar));
        }
      }
    }

    @Override
    public void failed(BlipException reason) {
      future.completeExceptionally(reason);
    }
  }

  /**
   * Completes a request's future, and fails it if any delivery was no longer in flight.
   *
   * @param missing the number of deliveries that the client left out for that reason
   */
  record Reply(CompletableFuture<Void> future, int missing) implements ReplyHandler {
    @Override
    public void succeeded(ServerFrame frame) {
      long late = frame instanceof ServerFrame.Ok ok ? ok.value() : 0;
      complete(missing + late);
    }

    /** Completes the future. Called directly if there was nothing to send. */
    void complete(long notInFlight) {
      if (notInFlight == 0) {
        future.complete(null);
      } else {
        future.completeExceptionally(
            new BlipException.InvalidRequest(
                notInFlight
                    + " of the deliveries are no longer in flight to this consumer: they were"
                    + " already settled, their ack deadline passed, or their connection was lost"));
      }
    }

    @Override
    public void failed(BlipException reason) {
      future.completeExceptionally(reason);
    }
  }

  /** Returns the request that carries a settlement. */
  static PendingRequests of(Settlement settlement, Ranges ranges, String reason, Reply reply) {
    Optional<Reply> some = Optional.of(reply);
    return switch (settlement) {
      case Settlement.Accept accept -> new Accept(false, ranges, some);
      case Settlement.AcceptThrough through -> new Accept(true, ranges, some);
      case Settlement.Retry retry ->
          new GiveBack(new ClientFrame.Action.Retry(retry.delay()), ranges, reason, some);
      case Settlement.Reject reject ->
          new GiveBack(new ClientFrame.Action.GiveUp(), ranges, reason, some);
      case Settlement.Commit commit -> new Commit(commit, reply);
    };
  }
}
