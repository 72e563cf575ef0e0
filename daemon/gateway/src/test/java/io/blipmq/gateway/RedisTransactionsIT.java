package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.table.Table;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A transaction never keeps a removal without its push. */
final class RedisTransactionsIT extends RedisFixture {
  private Table pendingPushes() {
    return gateway.broker().table("redis/transactions");
  }

  @Test
  void aTransactionFinishesAfterItsConnectionIsClosed() {
    Queue<MessageLog.AppendListener> held = new ConcurrentLinkedQueue<>();
    replace(
        RunningGateway.withLog(
            new ScriptedLog() {
              @Override
              void published(AppendListener listener) {
                held.add(listener);
              }
            }));
    redis.send("MULTI", "RPUSH work job", "LPOP work", "RPUSH next job", "LLEN next");
    redis.send("RPUSH last job", "EXEC");
    until(() -> held.size() == 1);
    try (HttpPeer http = new HttpPeer(gateway.port())) {
      String all = "/api/v1/connections";
      for (var connection : http.get(all).json().get("connections")) {
        if (connection.get("protocol").asString().equals("redis")) {
          http.send("DELETE", all + "/" + connection.get("id").asString(), "").expect(204);
        }
      }
      until(() -> !http.get(all).body().contains("\"protocol\":\"redis\""));
    }
    until(() -> {
      for (var append = held.poll(); append != null; append = held.poll()) {
        append.appended(Durability.LOG);
      }
      return pendingPushes().entries().isEmpty();
    });
    connect().is("LLEN work", ":0").is("LLEN next", ":1").is("LLEN last", ":1");
  }

  @ParameterizedTest
  @CsvSource({
    "LREM busy 1 a, RPUSH next a, LLEN next",
    "DEL work, XADD next * job a, XLEN next",
    "RPOP busy, LPUSH next a, LLEN next"
  })
  void aKillAtAnyRecordKeepsTheJob(String removal, String push, String length) {
    retryMoves();
    redis.is("SELECT 2", "+OK").is("RPUSH work a b", ":2").is("LMOVE work busy LEFT LEFT", "a");
    int before = log.size();
    redis.send("MULTI", removal, push, "EXEC").expect("+OK", "+QUEUED", "+QUEUED").next();
    until(() -> pendingPushes().entries().isEmpty());
    for (int records = before; records <= log.size(); records++) {
      replace(RunningGateway.withLog(log.copy(records), config));
      until(() -> pendingPushes().entries().isEmpty());
      redis.is("SELECT 2", "+OK");
      if (records == before) {
        redis.is("LLEN work", ":2").is(length, ":0");
      } else {
        assertThat(redis.call(length)).as("after %d records", records).isIn(":1", ":2");
      }
    }
    redis.is(length, ":1");
  }

  @Test
  void storedPushesOfThisFormatAreRunAtTheStart() {
    String entry = "*1\r\n$1\r\n3\r\n*3\r\n$5\r\nRPUSH\r\n$1\r\nq\r\n$1\r\na\r\n";
    pendingPushes().put("000000000000002a", Message.of(entry), Table.NOBODY);
    kill();
    until(() -> pendingPushes().entries().isEmpty());
    redis.is("SELECT 3", "+OK").is("LRANGE q 0 -1", "[a]");
  }

  @Test
  void aPushThatIsRefusedAfterItsRemovalIsKeptUntilThereIsRoom() {
    AtomicBoolean full = new AtomicBoolean();
    replace(
        RunningGateway.withLog(
            new ScriptedLog() {
              @Override
              void published(AppendListener listener) {
                if (full.get()) {
                  listener.failed(new BlipException.StorageFull("full"));
                } else {
                  super.published(listener);
                }
              }
            }));
    redis.is("RPUSH work a b", ":2");
    full.set(true);
    assertThat(handOn("a")).startsWith("[a, -OOM").contains("retries it");
    assertThat(handOn("b")).startsWith("-EXECABORT");
    full.set(false);
    until(() -> pendingPushes().entries().isEmpty());
    assertThat(handOn("b")).isEqualTo("[b, :2]");
    redis.is("LRANGE next 0 -1", "[a, b]");
  }

  @Test
  void aTransactionIsRefusedWholeIfItsPushWouldBe() {
    AtomicBoolean full = new AtomicBoolean();
    var keys = new KeyRing().with("app", List.of("work", "next"), List.of("work"));
    var log =
        new ScriptedLog() {
          @Override
          public Health health() {
            return new Health(!full.get(), "");
          }
        };
    replace(RunningGateway.withLog(log, keys.with("other", List.of(), List.of("work"))));
    redis.is("AUTH app", "+OK").is("RPUSH work a", ":1").is("AUTH other", "+OK");
    assertThat(handOn("a")).startsWith("-EXECABORT").contains("NOPERM");
    redis.is("AUTH app", "+OK");
    full.set(true);
    assertThat(handOn("a")).startsWith("-EXECABORT").contains("OOM");
    redis.is("LLEN work", ":1");
  }

  private String handOn(String job) {
    redis.send("MULTI", "LPOP work", "RPUSH next " + job, "EXEC");
    return redis.expect("+OK", "+QUEUED", "+QUEUED").next();
  }

  @Test
  void aRemovalIsRefusedAfterAPushThatFoundNoRoom() {
    replace(RunningGateway.withLog(new FullLog()));
    redis.send("MULTI", "RPUSH next a", "LREM busy 1 a", "EXEC");
    assertThat(redis.expect("+OK", "+QUEUED", "+QUEUED").next()).matches("\\[-OOM.*, -OOM.*]");
  }
}
