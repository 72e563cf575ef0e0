package io.blipmq.gateway.connection;

import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import java.util.EnumSet;
import java.util.Optional;

/**
 * Stops reading from a connection while at least one {@link Reason} applies. Used on the
 * connection's event loop.
 */
final class ReadGate {
  private final Channel channel;
  private final EnumSet<Reason> reasons = EnumSet.noneOf(Reason.class);
  private boolean overRate;

  ReadGate(Channel channel) {
    this.channel = channel;
    ClientConnection.of(channel).gate(this);
  }

  ClientConnection connection() {
    return ClientConnection.of(channel);
  }

  /** Why a connection is not read from. */
  enum Reason {
    /** The client's publishes are not confirmed yet. */
    UNCONFIRMED("the broker has not yet confirmed what the client published"),
    /** The client does not read its answers. */
    UNREAD_ANSWERS("the client is not reading its responses"),
    /** The commands wait for the {@link Throttle}. */
    OVER_RATE("its login has reached its limit of messages or bytes a second");

    private final String text;

    Reason(String text) {
      this.text = text;
    }

    /** Returns the explanation that operators see. */
    String text() {
      return text;
    }
  }

  /** Returns why reading has stopped; empty if it has not. Any thread; the result may be stale. */
  Optional<Reason> why() {
    return reasons.stream().findFirst().map(first -> overRate ? Reason.OVER_RATE : first);
  }

  /** Notes that no command is taken. Reading stops only once one waits, so a close is noticed. */
  void overRate(boolean now) {
    overRate = now;
  }

  boolean isOverRate() {
    return overRate;
  }

  /** Stops reading. */
  void close(Reason reason) {
    if (reasons.add(reason) && reasons.size() == 1 && channel.isActive()) {
      channel.config().setAutoRead(false);
    }
  }

  /** Clears a reason, and resumes reading unless another applies. */
  void open(Reason reason) {
    if (reasons.remove(reason) && reasons.isEmpty() && !hasInputEnded()) {
      channel.config().setAutoRead(true);
    }
  }

  /** Whether the input has ended. Resuming then makes epoll close before the last answers. */
  private boolean hasInputEnded() {
    return channel instanceof DuplexChannel socket && socket.isInputShutdown();
  }
}
