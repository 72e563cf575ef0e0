package io.blipmq.gateway.redis;

import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/**
 * Explains the commands that BlipMQ lacks, to the client and to the operator. Some frameworks
 * discard the error together with the job, so a single such refusal is a finding. Any thread.
 */
final class MissingCommands implements Check {
  private static final long FINDING_NANOS = Duration.ofHours(1).toNanos();
  private static final String FRAMEWORKS =
      " Sidekiq, RQ, BullMQ, huey, arq, node-resque, Symfony Messenger, Laravel's queues and"
          + " Redisson's queues need such commands, and do not run on it. For Celery, use the"
          + " transport in the Python package blipmq";

  /** A family of commands, and whether programs lose work without it. */
  private record Family(Pattern names, boolean essential, String reason) {
    Family(String names, boolean essential, String reason) {
      this(Pattern.compile(names, Pattern.DOTALL), essential, reason);
    }
  }

  private static final Family SCRIPTS =
      new Family(
          "eval(sha)?(_ro)?|script|function|fcall(_ro)?", true, "BlipMQ runs no Lua." + FRAMEWORKS);

  /** The first match counts. */
  private static final List<Family> FAMILIES =
      List.of(
          SCRIPTS,
          new Family("watch|unwatch", true, "BlipMQ's transactions are not isolated." + FRAMEWORKS),
          new Family(
              "m?get.*|[mp]?set.*|incr.*|decr.*|append|strlen|[hz].*|bz.*|pf.*|geo.*|bit.*|json\\..*"
                  + "|s(add|rem|card|members|m?ismember|pop|randmember|scan|move|inter.*|union.*"
                  + "|diff.*)",
              true,
              "BlipMQ is a message broker, not a cache: it has no strings, hashes, sets or sorted"
                  + " sets."
                  + FRAMEWORKS),
          new Family(
              "lset|linsert|sort",
              true,
              "BlipMQ stores a list as a log: push, pop or move its values"),
          new Family("flush.*|keys", false, "list keys with SCAN, and delete them with DEL"),
          new Family(
              "cluster",
              false,
              "BlipMQ has no hash slots; connect as to a single server or to Sentinel"),
          new Family(".*", false, "BlipMQ has lists, streams and pub/sub only; see docs/redis.md"));

  /** A family's last refused command, and the number of refusals since the last quiet hour. */
  private record Refusals(String command, long nanos, long count) {}

  private final Map<Family, Refusals> refusals = new ConcurrentHashMap<>();
  private final LongSupplier nanos;

  MissingCommands(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Counts a refusal and returns its error. */
  RedisError refuse(Arguments args) {
    String name = args.word(0);
    Family family =
        FAMILIES.stream()
            .filter(one -> one.names().matcher(name).matches())
            .findFirst()
            .orElseThrow();
    if (family.essential()) {
      var last = new Refusals(args.shown(0).toUpperCase(Locale.ROOT), nanos.getAsLong(), 1);
      refusals.merge(
          family,
          last,
          (before, next) ->
              isRecent(before)
                  ? new Refusals(next.command(), next.nanos(), before.count() + 1)
                  : next);
    }
    // Redisson retries a script for ever if the error begins with "ERR unknown command".
    String prefix = family.equals(SCRIPTS) ? "ERR no scripting: " : "ERR ";
    return new RedisError(prefix + "unknown command '" + args.shown(0) + "': " + family.reason());
  }

  private boolean isRecent(Refusals last) {
    return nanos.getAsLong() - last.nanos() < FINDING_NANOS;
  }

  @Override
  public String name() {
    return "Redis commands";
  }

  @Override
  public void run(Consumer<Finding> found) {
    for (Family family : FAMILIES) {
      Refusals last = refusals.get(family);
      if (last != null && isRecent(last)) {
        found.accept(
            new Finding(
                "redis-command-missing",
                Severity.WARNING,
                "A Redis client needs " + last.command() + ", which BlipMQ does not have",
                "%s refused. %s."
                    .formatted(
                        last.count() == 1
                            ? "1 such command was"
                            : last.count() + " such commands were",
                        family.reason()),
                "Find the client under event=refused in the log, and point it at a Redis server."
                    + " Check whether it has lost work: some libraries ignore the error."));
      }
    }
  }
}
