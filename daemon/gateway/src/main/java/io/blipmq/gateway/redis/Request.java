package io.blipmq.gateway.redis;

import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;

/** A decoded request, after its command has been looked up. */
sealed interface Request {
  /** Returns the memory that the request holds while it waits. */
  long memoryBytes();

  /** A command with a valid number of arguments. */
  record Valid(Command command, Arguments args) implements Request {
    @Override
    public long memoryBytes() {
      return 64 + args.memoryBytes();
    }
  }

  /** A command in a transaction that was already carried out together with an earlier one. */
  record Answered(Reply reply) implements Request {
    @Override
    public long memoryBytes() {
      return 0;
    }
  }

  /** An unknown command, a wrong number of arguments, or too many bytes. */
  record Refused(RedisError error) implements Request {
    @Override
    public long memoryBytes() {
      return 512;
    }
  }
}
