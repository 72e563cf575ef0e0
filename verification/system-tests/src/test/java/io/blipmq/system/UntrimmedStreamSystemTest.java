package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.exceptions.JedisDataException;

/** A Redis stream that nobody trims fills the journal, and loses nothing. */
final class UntrimmedStreamSystemTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int MORE_THAN_FITS = 1_000;

  private final List<StreamEntryID> ids = new ArrayList<>();

  @Test
  void aFullJournalRefusesEntriesUntilTheStreamIsTrimmed(@TempDir Path folder)
      throws InterruptedException {
    try (Daemon daemon =
        Daemon.in(folder)
            .with("FSYNC_POLICY", "none")
            .with("BLIPMQ_WAL_MAX_BYTES", "32M")
            .with("BLIPMQ_WAL_SEGMENT_SIZE_BYTES", "1M")
            .with("BLIPMQ_WAL_HISTORY_AGE_MS", "1000")
            .start()) {
      try (Jedis redis = connect(daemon)) {
        await()
            .atMost(PATIENCE)
            .pollInSameThread()
            .untilAsserted(() ->
                assertThat(fill(redis)).startsWith("OOM").contains("untrimmed stream ledger"));
      }
      daemon.stop();
      daemon.start();
      try (Jedis redis = connect(daemon)) {
        assertThat(redis.xlen("ledger")).isEqualTo(ids.size());
        assertThat(redis.xrange("ledger", "-", "+", 1).getFirst().getID())
            .isEqualTo(ids.getFirst());
        assertThat(redis.xtrim("ledger", 1, false)).isEqualTo(ids.size() - 1);
        await().atMost(PATIENCE).pollInSameThread().until(() -> add(redis).isEmpty());
      }
    }
  }

  private static Jedis connect(Daemon daemon) {
    return new Jedis("127.0.0.1", daemon.port(), (int) PATIENCE.toMillis());
  }

  private String fill(Jedis redis) {
    String refusal = "";
    while (refusal.isEmpty() && ids.size() < MORE_THAN_FITS) {
      refusal = add(redis);
    }
    return refusal;
  }

  /** Returns the error, or nothing if the entry was added. */
  private String add(Jedis redis) {
    try {
      ids.add(redis.xadd("ledger", StreamEntryID.NEW_ENTRY, Map.of("event", "x".repeat(100_000))));
      return "";
    } catch (JedisDataException e) {
      return e.getMessage();
    }
  }
}
