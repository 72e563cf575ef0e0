package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.core.explain.Finding;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the refusals that Redis clients get, and which of them reach the operator. */
final class RedisRefusalsIT {
  /** The key "reader" may only read; any other key may do everything. */
  private static final Authenticator KEYS =
      new Authenticator() {
        @Override
        public boolean required() {
          return true;
        }

        @Override
        public Optional<Principal> authenticate(String key) {
          return Optional.of(
              key.equals("reader")
                  ? new Principal(key, Permissions.of(List.of(), List.of("#"), false))
                  : Principal.ANYONE);
        }
      };

  @ParameterizedTest
  @CsvSource({"'', 3", "MAXLEN 3, 3", "MAXLEN 2, 2", "MINID 1, 3", "MINID 9999999999999, 0"})
  void anAppendThatAFullJournalRefusesStillTrims(String trim, int left) {
    AtomicBoolean full = new AtomicBoolean();
    var log =
        new ScriptedLog() {
          @Override
          void published(AppendListener listener) {
            if (full.get()) {
              listener.failed(new BlipException.StorageFull("full"));
            } else {
              super.published(listener);
            }
          }
        };
    try (var running = RunningGateway.withLog(log);
        var redis = new RedisPeer(running.port())) {
      for (int i = 0; i < 3; i++) {
        assertThat(redis.call("XADD s * n " + i)).endsWith("-" + i);
      }
      full.set(true);
      redis.fails(("XADD s " + trim).strip() + " * n 3", "OOM").is("XLEN s", ":" + left);
    }
  }

  @Test
  void aReaderCannotChangeTheTypeOfAKey() {
    try (var running = RunningGateway.with(KEYS, config -> config);
        var writer = new RedisPeer(running.port()).is("AUTH writer", "+OK");
        var reader = new RedisPeer(running.port()).is("AUTH reader", "+OK")) {
      writer.is("RPUSH emptied a", ":1").is("LPOP emptied", "a");
      reader.fails("XGROUP CREATE emptied g $ MKSTREAM", "NOPERM");
      writer.is("RPUSH emptied b", ":1");

      reader.is("XGROUP CREATE missing g $ MKSTREAM", "+OK");
      writer.is("RPUSH missing a", ":1").is("LPOP missing", "a");

      var declared = running.broker().topic("declared");
      reader.is("XGROUP CREATE declared g $", "+OK");
      assertThat(declared.partitions().getFirst().stampedFrom()).isEqualTo(Long.MAX_VALUE);
    }
  }

  @Test
  void aReaderMayCreateItsGroupBeforeTheFirstEntry() {
    try (var running = RunningGateway.with(KEYS, config -> config);
        var writer = new RedisPeer(running.port()).is("AUTH writer", "+OK");
        var reader = new RedisPeer(running.port()).is("AUTH reader", "+OK")) {
      reader
          .is("XGROUP CREATE s g $ MKSTREAM", "+OK")
          .fails("XGROUP CREATE s g $ MKSTREAM", "BUSYGROUP");
      reader.is("XREADGROUP GROUP g ann STREAMS s >", "nil");
      writer.is("XADD s * n 1", "2-0");
      reader
          .is("XREADGROUP GROUP g ann STREAMS s >", "[[s, [[2-0, [n, 1]]]]]")
          .is("XACK s g 2-0", ":1");
    }
  }

  @Test
  void aBlockedReadRespectsTheSubscriptionLimit() {
    try (var running = RunningGateway.start();
        var redis = new RedisPeer(running.port())) {
      int keys = GatewayConfig.on(RunningNode.ANY).limits().maxSubscriptions() + 1;
      redis.is("XGROUP CREATE s g $ MKSTREAM", "+OK");
      String streams = "STREAMS" + " s".repeat(keys);
      redis.fails("XREAD BLOCK 0 " + streams + " $".repeat(keys), "OOM");
      redis.fails("XREADGROUP GROUP g ann BLOCK 0 " + streams + " >".repeat(keys), "OOM");
      redis.is("XREAD " + streams + " $".repeat(keys), "nil");
    }
  }

  @Test
  void oneRefusedScriptIsAFindingForAnHour() {
    try (var running = RunningGateway.start();
        var redis = new RedisPeer(running.port())) {
      assertThat(redis.call("EVAL return 0"))
          .startsWith("-ERR")
          .doesNotStartWith("-ERR unknown command");
      assertThat(findings(running))
          .containsExactly("A Redis client needs EVAL, which BlipMQ does not have");
      running.advance(Duration.ofMinutes(61));
      assertThat(findings(running)).isEmpty();
    }
  }

  @Test
  void probesOfClientLibrariesAreNoFinding() {
    try (var running = RunningGateway.start();
        var redis = new RedisPeer(running.port())) {
      for (int i = 0; i < 30; i++) {
        redis.fails("CLIENT MAINT_NOTIFICATIONS ON", "ERR unknown subcommand");
      }
      assertThat(findings(running)).isEmpty();
    }
  }

  private static List<String> findings(RunningGateway running) {
    return running.broker().explainer().broker().findings().stream().map(Finding::title).toList();
  }
}
