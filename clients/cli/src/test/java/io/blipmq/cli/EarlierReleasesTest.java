package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Forms that scripts written for earlier releases use, and that the help no longer shows. */
final class EarlierReleasesTest {
  private final Run run = Run.with(new FakeBroker());

  @Test
  void startIgnoresTheConnectTimeout() {
    List<Map<String, String>> starts = new ArrayList<>();
    run.daemon =
        (_, settings, _) -> {
          starts.add(settings);
          return 0;
        };

    assertThat(run.exit("start", "--connect-timeout", "3s")).isZero();
    assertThat(starts).containsExactly(Map.of());
  }

  @Test
  void benchAcceptsItsFormerOptionsAndSaysThatTheyHaveNoEffect() {
    int exit =
        run.exit(
            "bench --messages 50 --warmup 0 --batch 64 --prefetch 10 --msg-size 8 --json"
                .split(" "));

    JsonNode result = JsonMapper.shared().readTree(run.outText());
    assertThat(exit).isZero();
    assertThat(result.path("batch").asInt()).isEqualTo(1);
    assertThat(result.path("msg_size").asInt()).isEqualTo(16);
    assertThat(result.path("duplicates").asInt(-1)).isZero();
    assertThat(run.errText().lines())
        .containsExactly(
            "{\"warning\":\"--batch has no effect\"}",
            "{\"warning\":\"--prefetch has no effect\"}",
            "{\"warning\":\"--msg-size 8 is too small to measure with; using 16\"}");
  }
}
