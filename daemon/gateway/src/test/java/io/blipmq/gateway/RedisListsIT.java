package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lists across kills, on disk, with other protocols, and with several clients at once. */
final class RedisListsIT extends RedisFixture {
  private void publish(String topic, String... payloads) {
    try (HttpPeer http = new HttpPeer(gateway.port())) {
      for (String payload : payloads) {
        http.post("/api/v1/topics/" + topic + "/messages", payload).expect(200);
      }
    }
  }

  private Table sides() {
    return gateway.broker().table("redis/sides");
  }

  @Test
  void aListIsADequeAcrossKillsAndSweeps() {
    Random random = new Random(7);
    List<String> model = new ArrayList<>();
    for (int step = 1; step <= 1_200; step++) {
      String value = "v" + random.nextInt(30);
      switch (random.nextInt(step > 1_000 ? 20 : 9)) {
        case 0, 1, 2 -> {
          model.addFirst(value);
          redis.is("LPUSH q " + value, ":" + model.size());
        }
        case 3, 4, 5 -> {
          model.addLast(value);
          redis.is("RPUSH q " + value, ":" + model.size());
        }
        case 6 -> redis.is("LPOP q", model.isEmpty() ? "nil" : model.removeFirst());
        case 7 -> redis.is("RPOP q", model.isEmpty() ? "nil" : model.removeLast());
        case 8 -> redis.is("LREM q 1 " + value, model.remove(value) ? ":1" : ":0");
        default -> {
          model.subList(0, Math.min(4, model.size())).clear();
          redis.is("LTRIM q 4 -1", "+OK");
        }
      }
      if (step % 200 == 0) {
        gateway.advance(Duration.ofSeconds(6));
        redis.is("LRANGE q 0 -1", model.toString());
        kill();
        redis.is("LRANGE q 0 -1", model.toString());
      }
    }
    redis.call("LTRIM q 1 0");
    gateway.advance(Duration.ofSeconds(6));
    assertThat(sides().entries()).hasSize(1);
  }

  @Test
  void aQueueWritesItsSideOnce() {
    redis.is("LPUSH q a", ":1");
    int before = log.size();
    redis.is("LPUSH q b", ":2").is("LPUSH q c", ":3");
    assertThat(log.size() - before).isEqualTo(2);
  }

  @Test
  void sidesOfThisFormatAreRead() {
    publish("q", "a", "b", "c", "d", "e");
    redis.is("LTRIM q 0 -1", "+OK");
    int group = gateway.broker().findGroup("q", "redis").orElseThrow().id();
    sides().put("%08x/%016x".formatted(group, 0), Message.of("L2 N1 R"), Table.NOBODY);
    kill();
    redis.is("LRANGE q 0 -1", "[b, a, c, d, e]").is("RPOP q 9", "[e, d, a, b, c]");
  }

  @Test
  void messagesOfOtherProtocolsLeaveOldestFirstFromEitherEnd() {
    publish("q", "a", "b");
    redis.is("RPOP q", "a").is("LPUSH q c", ":2");
    publish("q", "d", "e");
    gateway.advance(Duration.ofSeconds(6));
    kill();
    redis.is("RPOP q 2", "[b, c]").is("LPOP q 2", "[d, e]");
  }

  @Test
  @Tag("slow")
  void aStackBeyondTheMemoryLimitComesOutNewestFirst() {
    String padding = "x".repeat(50_000);
    IntStream.range(0, 1_600).forEach(i -> redis.is("LPUSH q " + i + padding, ":" + (i + 1)));
    redis.is("LPOS q 7" + padding, ":1592");
    for (int i = 1_599; i >= 0; i--) {
      assertThat(redis.call("LPOP q")).startsWith(i + "x");
    }
    redis.is("LPOP q", "nil");
  }

  @Test
  void aValueThatReturnsFromAViewHasItsOldPlace() {
    retryMoves();
    redis.is("LPUSH q a b c", ":3").is("LMOVE q busy LEFT LEFT", "c").is("LPUSH q d", ":3");
    gateway.advance(Duration.ofMinutes(61));
    gateway.advance(Duration.ofMinutes(1));
    redis.is("LRANGE q 0 -1", "[d, c, b, a]").is("RPOP q 9", "[a, b, c, d]");
  }

  @Test
  void aViewBecomesAListWhenItIsPushedToOrLosesItsSource() {
    retryMoves();
    redis.is("RPUSH q a b c", ":3").is("LMOVE q busy LEFT LEFT", "a");
    redis.is("LMOVE busy done LEFT LEFT", "a").is("LMOVE q busy LEFT LEFT", "b");
    redis.is("LPUSH busy x", ":2").is("LMOVE q other LEFT LEFT", "c").call("XADD q * f v");
    kill();
    redis.is("LRANGE done 0 -1", "[a]").is("LRANGE busy 0 -1", "[x, b]");
    redis.is("LRANGE other 0 -1", "[c]").is("XLEN q", ":1");
  }

  @Test
  void aViewSurvivesAKillIfItsGroupKeepsLeases() {
    retryMoves();
    redis.is("RPUSH q a b c", ":3");
    gateway
        .broker()
        .admin()
        .alterGroup("q", "redis", GroupSettings.unchanged().withKeepLeases(true));
    redis.is("LMOVE q busy LEFT RIGHT", "a").is("LMOVE q busy LEFT RIGHT", "b");
    kill();
    redis.is("LRANGE busy 0 -1", "[a, b]").is("LRANGE q 0 -1", "[c]").is("LREM busy 1 a", ":1");
    gateway.advance(Duration.ofMinutes(61));
    gateway.advance(Duration.ofMinutes(1));
    redis.is("LRANGE q 0 -1", "[b, c]").is("LLEN busy", ":0");
  }

  @Test
  void aKeptViewThatIsFilledFromTheLeftKeepsItsOrder() {
    retryMoves();
    redis.is("LPUSH q a b c", ":3");
    var kept = GroupSettings.unchanged().withKeepLeases(true);
    gateway.broker().admin().alterGroup("q", "redis", kept);
    redis.is("LMOVE q busy RIGHT LEFT", "a").is("LMOVE q busy RIGHT LEFT", "b");
    kill();
    redis.is("LRANGE busy 0 -1", "[b, a]");
  }

  @Test
  void aStuckListDoesNotHideTheNextKey() {
    try (HttpPeer http = new HttpPeer(gateway.port())) {
      redis.is("RPUSH slow x", ":1").is("LPOP slow", "x");
      String lines = "{\"payload\":\"m\",\"key\":\"k\"}\n".repeat(5_000);
      http.post("/api/v1/topics/slow/messages", lines, "Content-Type", "application/x-ndjson")
          .expect(200);
      http.post("/api/v1/topics/slow/receive?group=redis&max=1", "").expect(200);
    }
    RedisPeer worker = connect().send("BLPOP slow fast 0");
    untilBlocked(1);
    redis.is("RPUSH fast urgent", ":1");
    worker.expect("[fast, urgent]");
  }

  @Test
  void blockedClientsAreServedInTheOrderOfTheirArrival() {
    List<RedisPeer> workers = new ArrayList<>();
    for (int i = 1; i <= 4; i++) {
      workers.add(connect().send("BLPOP q 0"));
      untilBlocked(i);
    }
    redis.is("LPUSH q d c b a", ":4");
    assertThat(workers.stream().map(RedisPeer::next))
        .containsExactly("[q, a]", "[q, b]", "[q, c]", "[q, d]");
  }

  @Test
  void concurrentTransactionsNeverTakeTheSameValue() {
    Set<String> seen = ConcurrentHashMap.newKeySet();
    List<CompletableFuture<Void>> workers = new ArrayList<>();
    for (String removal : List.of("LTRIM q 1 0", "DEL q", "LTRIM q 1 0")) {
      RedisPeer worker = connect();
      Runnable work =
          () -> {
            while (seen.size() < 300 && !seen.contains("end")) {
              worker.send("MULTI", "LRANGE q 0 -1", removal, "EXEC");
              String batch = worker.expect("+OK", "+QUEUED", "+QUEUED").next();
              for (String value : batch.substring(2, batch.indexOf(']')).split(", ", -1)) {
                assertThat(value.isEmpty() || seen.add(value)).as(value).isTrue();
              }
            }
          };
      workers.add(CompletableFuture.runAsync(work, Thread::startVirtualThread));
    }
    IntStream.range(0, 299).forEach(i -> redis.call("RPUSH q " + i));
    redis.call("RPUSH q end");
    workers.forEach(CompletableFuture::join);
    assertThat(seen).hasSize(300);
  }

  @Test
  void aReaderThatWaitsOnADeclaredTopicDoesNotStopXadd() {
    gateway.broker().admin().create("events", TopicOptions.defaults());
    redis.is("BLPOP events 0.001", "nil").call("XADD events * f v");
    redis.is("XLEN events", ":1");
  }

  @Test
  void theDefaultDeadlineIsNotStoredWithTheList() {
    retryMoves();
    redis.is("RPUSH q a", ":1").is("LMOVE q busy LEFT LEFT", "a");
    var group = gateway.broker().findGroup("q", "redis").orElseThrow();
    assertThat(group.ownSettings().ackDeadline()).isEmpty();
  }
}
