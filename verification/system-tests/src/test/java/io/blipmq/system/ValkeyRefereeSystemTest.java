package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Seeded conversations get the same replies from BlipMQ and from Valkey: 200 of them, and 10,000 in
 * a campaign. Even seeds turn {@code redis.exact} off. {@code -Dblipmq.seed=17} runs only that one.
 */
@Tag("slow")
final class ValkeyRefereeSystemTest {
  private static final int AT_ONCE = 8;

  private static final String COMMANDS =
      """
      HELLO SELECT PING ECHO CLIENT MULTI EXEC DISCARD DEL UNLINK EXISTS TYPE SCAN
      LPUSH RPUSH LPOP RPOP BLPOP BRPOP LLEN LRANGE LINDEX LMOVE BLMOVE RPOPLPUSH BRPOPLPUSH LREM
      LTRIM LPOS LPUSHX RPUSHX LMPOP BLMPOP EXPIRE TTL PERSIST
      XADD XLEN XRANGE XREVRANGE XREAD XREADGROUP XACK XPENDING XCLAIM XAUTOCLAIM XTRIM XDEL XGROUP
      XINFO PUBLISH SUBSCRIBE UNSUBSCRIBE PSUBSCRIBE PUNSUBSCRIBE SPUBLISH SSUBSCRIBE SUNSUBSCRIBE
      PUBSUB\
      """;

  @TempDir Path folder;

  @Test
  @Timeout(1_800)
  void bothServersGiveTheSameReplies() throws Exception {
    Long only = Long.getLong("blipmq.seed");
    int count = only != null ? 1 : Boolean.getBoolean("blipmq.campaign") ? 10_000 : 200;
    try (Valkey referee = Valkey.start(folder);
        Daemon daemon =
            Daemon.in(folder)
                .with("FSYNC_POLICY", "none")
                .with("BLIPMQ_REDIS_EXACT", "false")
                .with("MAX_RETRIES", "3")
                .start();
        Daemon exact =
            Daemon.in(Files.createDirectory(folder.resolve("exact")))
                .with("FSYNC_POLICY", "none")
                .start();
        ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE)) {
      List<Daemon> daemons = List.of(daemon, exact);
      Set<String> used = new TreeSet<>(compare(referee, daemons, only != null ? only : 0, true));
      List<Future<Set<String>>> others = new ArrayList<>();
      for (int i = 1; i < count; i++) {
        long seed = i;
        others.add(threads.submit(() -> compare(referee, daemons, seed, false)));
      }
      try {
        for (Future<Set<String>> each : others) {
          used.addAll(each.get());
        }
      } finally {
        others.forEach(each -> each.cancel(false));
      }
      if (only == null) {
        assertThat(used).as("commands that were compared").contains(COMMANDS.split("\\s+"));
      }
      try (var theirs = new ValkeySocket(referee.port());
          var ours = new ValkeySocket(daemon.port())) {
        new ValkeyDifferences(theirs, ours).check();
      }
      assertThat(daemon.errors()).isEmpty();
      assertThat(exact.errors()).isEmpty();
    }
  }

  @Test
  @Timeout(1_800)
  void aRestartChangesNoListOrStream() throws Exception {
    int count = Boolean.getBoolean("blipmq.campaign") ? 200 : 30;
    List<ValkeyConversation> conversations = new ArrayList<>();
    try (Valkey referee = Valkey.start(folder);
        Daemon daemon = Daemon.in(folder).with("FSYNC_POLICY", "none").start()) {
      for (int seed = 0; seed < count; seed++) {
        conversations.add(new ValkeyConversation(referee.port(), daemon.port(), seed, true));
        conversations.getLast().begin();
      }
      daemon.stop();
      daemon.start();
      conversations.forEach(conversation -> conversation.resume(daemon.port()));
      assertThat(daemon.errors()).isEmpty();
    } finally {
      conversations.forEach(ValkeyConversation::close);
    }
  }

  private static Set<String> compare(
      Valkey referee, List<Daemon> daemons, long seed, boolean alone) {
    int port = daemons.get((int) (seed % 2)).port();
    try (var conversation = new ValkeyConversation(referee.port(), port, seed, seed % 2 == 1)) {
      return conversation.have(alone);
    }
  }
}
