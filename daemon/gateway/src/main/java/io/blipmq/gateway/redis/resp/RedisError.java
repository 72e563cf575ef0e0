package io.blipmq.gateway.redis.resp;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.core.keyspace.WrongType;

/**
 * An error reply, which a command may throw or return. Programs compare these texts, so they are
 * Redis's own wherever Redis has the same error.
 */
public final class RedisError extends RuntimeException implements Reply {
  static final String NOT_INTEGER = "ERR value is not an integer or out of range";

  private static final long serialVersionUID = 1;

  private final ErrorCode code;

  /** An invalid request. The text begins with its class, such as {@code ERR}. */
  public RedisError(String text) {
    this(ErrorCode.INVALID_REQUEST, text);
  }

  /** An error that the log and the metrics count under that code. */
  public RedisError(ErrorCode code, String text) {
    super(text, null, false, false);
    this.code = code;
  }

  /** Returns the error for a {@code BlipException}, a {@code WrongType} or a {@code RedisError}. */
  public static RedisError of(RuntimeException reason) {
    return switch (reason) {
      case RedisError error -> error;
      case BlipException refusal -> of(refusal.code(), String.valueOf(refusal.getMessage()));
      case WrongType wrong ->
          wrong.isPartitioned() ? new RedisError("WRONGTYPE " + wrong.getMessage()) : wrongType();
      default -> throw reason;
    };
  }

  /** Converts a refusal by the engine or by a permission check. */
  public static RedisError of(ErrorCode code, String detail) {
    String prefix =
        switch (code) {
          case QUEUE_FULL, STORAGE_FULL ->
              "OOM command not allowed when used memory > 'maxmemory'. ";
          case NOT_PERMITTED -> "NOPERM ";
          case UNAUTHENTICATED -> "NOAUTH ";
          case NOT_LEADER -> "READONLY ";
          default -> "ERR ";
        };
    return new RedisError(code, prefix + detail);
  }

  public static RedisError syntax() {
    return new RedisError("ERR syntax error");
  }

  private static RedisError wrongType() {
    return new RedisError(
        ErrorCode.CONFLICT, "WRONGTYPE Operation against a key holding the wrong kind of value");
  }

  /** Returns a follower node's answer to a write; the connection is closed after it. */
  public static RedisError readOnly() {
    return of(ErrorCode.NOT_LEADER, "You can't write against a read only replica.");
  }

  /** Returns the error for a wrong number of arguments, given a name like {@code xgroup|create}. */
  public static RedisError arity(String command) {
    return new RedisError("ERR wrong number of arguments for '" + command + "' command");
  }

  /** Returns the error for an unknown subcommand. */
  public static RedisError subcommand(Arguments args, String supported) {
    return new RedisError(
        "ERR unknown subcommand '" + args.shown(1) + "'. BlipMQ supports " + supported + ".");
  }

  public ErrorCode code() {
    return code;
  }

  @Override
  public void write(RespWriter out) {
    out.error(String.valueOf(getMessage()));
  }
}
