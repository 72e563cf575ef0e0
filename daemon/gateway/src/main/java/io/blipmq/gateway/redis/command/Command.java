package io.blipmq.gateway.redis.command;

import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.Reply;

/**
 * An entry of the command table.
 *
 * @param name in lower case
 * @param arity the number of arguments with the name; if negative, the least number
 * @param pipelined whether it may start while earlier pipelined commands are unanswered
 */
public record Command(String name, int arity, boolean pipelined, Handler handler) {
  /** Runs a command on the connection's event loop. */
  @FunctionalInterface
  public interface Handler {
    /**
     * A thrown {@code RedisError}, {@code BlipException} or {@code WrongType} becomes the reply.
     */
    Reply run(Client client, Arguments args);
  }

  /** Creates a command that sees the effects of all earlier ones, and holds back later ones. */
  public static Command of(String name, int arity, Handler handler) {
    return new Command(name, arity, false, handler);
  }

  /** Creates a write command that does not depend on the outcome of earlier writes. */
  public static Command pipelined(String name, int arity, Handler handler) {
    return new Command(name, arity, true, handler);
  }

  /** Returns whether the command accepts that many arguments, counting its name. */
  public boolean takes(int arguments) {
    return arity < 0 ? arguments >= -arity : arguments == arity;
  }
}
