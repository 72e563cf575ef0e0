package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Seeded conversations give the same results on BlipMQ and on mosquitto: 200 of them, and 10,000 in
 * a campaign. {@code -Dblipmq.seed=17} has only that one.
 */
@Tag("slow")
final class MosquittoRefereeSystemTest {
  private static final int AT_ONCE = 8;

  @TempDir Path folder;

  @Test
  @Timeout(1_800)
  void bothBrokersGiveTheSameResults() throws Exception {
    Long only = Long.getLong("blipmq.seed");
    int count = only != null ? 1 : Boolean.getBoolean("blipmq.campaign") ? 10_000 : 200;
    String settings =
        "allow_duplicate_messages true\nmax_inflight_messages 0\nconnection_messages false\n";
    try (Mosquitto referee = Mosquitto.start(folder, settings);
        Daemon daemon = Daemon.in(folder).start();
        ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE)) {
      List<Future<Long>> all = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        long seed = only != null ? only : i;
        all.add(threads.submit(() -> compare(daemon.port(), referee.port(), seed)));
      }
      long messages = 0;
      try {
        for (Future<Long> each : all) {
          messages += each.get();
        }
      } finally {
        all.forEach(each -> each.cancel(false));
      }
      assertThat(messages).as("messages compared").isGreaterThanOrEqualTo(5L * (count - 1));
      assertThat(daemon.errors()).isEmpty();
    }
  }

  /** Returns how many messages the clients got. */
  private static long compare(int port, int refereePort, long seed) throws IOException {
    List<String> expected = MqttConversation.have(refereePort, true, seed);
    List<String> ours = MqttConversation.have(port, false, seed);
    int same = 0;
    while (same < Math.min(ours.size(), expected.size())
        && ours.get(same).equals(expected.get(same))) {
      same++;
    }
    assertThat(ours.subList(same, ours.size()))
        .as("seed %d, after%n%s%n", seed, String.join("\n", ours.subList(0, same)))
        .isEqualTo(expected.subList(same, expected.size()));
    return ours.stream().filter(line -> line.contains(" gets ")).count();
  }
}
