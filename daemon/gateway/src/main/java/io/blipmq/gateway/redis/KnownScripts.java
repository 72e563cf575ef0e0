package io.blipmq.gateway.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blipmq.core.keyspace.Lists;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Answers the fixed scripts of a few programs with the equivalent list command. There is no Lua: a
 * script is recognized by its SHA-1 digest, as in EVALSHA. The list command checks the permissions.
 * On event loops.
 */
record KnownScripts(CommandTable table, MissingCommands missing, Lists lists) {
  private static final Set<String> NAMES = Set.of("eval", "evalsha", "script");

  /** No known script is longer, so longer ones are not hashed. */
  private static final int MAX_SCRIPT_BYTES = 1_024;

  private enum Script {
    /** Logstash's list input: removes and returns the values up to the index in its argument. */
    POP_BATCH,
    /** KEDA's list scaler: returns the length of a list. */
    LENGTH
  }

  /** The known scripts. Each program has had two versions of its script; the newer is first. */
  private static final Map<String, Script> BY_DIGEST =
      Map.of(
          "b9af23c13eeefc2ae7a9375fe3d3645e2e9c9fc8", Script.POP_BATCH,
          "3236c446d3b876265fe40ac665cb6dc17e6242b0", Script.POP_BATCH,
          "f024d38f3b8ceec15a07369746e81089c1f100a0", Script.LENGTH,
          "249269d94f90c85be8630a56564ef51c1b3b851b", Script.LENGTH);

  List<Command> commands() {
    return List.of(
        Command.of("eval", -3, this::run),
        Command.of("evalsha", -3, this::run),
        Command.of("script", -2, this::load));
  }

  /** Returns whether a request is a script command that cannot be answered. */
  static boolean isUnknown(Arguments args) {
    return NAMES.contains(args.word(0)) && knownDigest(args) == null;
  }

  private static @Nullable String knownDigest(Arguments args) {
    String digest = "";
    if (args.is(0, "script")) {
      digest = args.size() == 3 && args.is(1, "load") ? digest(args.bytes(2)) : "";
    } else if (args.size() > 1) {
      digest = args.is(0, "eval") ? digest(args.bytes(1)) : args.word(1);
    }
    return BY_DIGEST.containsKey(digest) ? digest : null;
  }

  private static String digest(byte[] script) {
    try {
      return script.length > MAX_SCRIPT_BYTES
          ? ""
          : HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(script));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java runtime has SHA-1", e);
    }
  }

  /** Returns a known script's digest or throws. Checks each request: command lookups are cached. */
  private String requireDigest(Arguments args) {
    String digest = knownDigest(args);
    if (digest == null) {
      throw missing.refuse(args);
    }
    return digest;
  }

  private Reply load(Client client, Arguments args) {
    String digest = requireDigest(args);
    return out -> out.bulk(digest);
  }

  private Reply run(Client client, Arguments args) {
    boolean pops = BY_DIGEST.get(requireDigest(args)) == Script.POP_BATCH;
    if (args.integer(2) != 1 || args.size() < (pops ? 5 : 4)) {
      throw new RedisError("ERR this script takes one key" + (pops ? " and one argument" : ""));
    }
    if (!pops) {
      if (lists.hasOnlyOtherGroups(client.caller(), client.key(args.bytes(3)).topic())) {
        throw new RedisError(
            "WRONGTYPE this topic is not a list, so its length would include finished jobs; scale"
                + " by its group's lag instead");
      }
      return call(client, ascii("llen"), args.bytes(3));
    }
    long last = args.atLeast(4, 0, "ERR the batch size must be positive");
    long count = Math.min(last, Integer.MAX_VALUE) + 1;
    Reply values = call(client, ascii("lpop"), args.bytes(3), ascii(Long.toString(count)));
    return PendingReply.map(
        values, reply -> reply.equals(Reply.NULL_ARRAY) ? Reply.EMPTY_ARRAY : reply);
  }

  private Reply call(Client client, byte[]... words) {
    Arguments args = Arguments.of(words);
    return table.find(args).handler().run(client, args);
  }

  private static byte[] ascii(String text) {
    return text.getBytes(US_ASCII);
  }
}
