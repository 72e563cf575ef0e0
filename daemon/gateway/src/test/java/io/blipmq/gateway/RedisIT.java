package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.port.MessageLog;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Redis clients, where BlipMQ is more than Redis or differs from it. Valkey referees the rest. */
final class RedisIT extends RedisFixture {
  @Test
  void aPipelineIsAnsweredInOrderAndSeesItsOwnWrites() throws IOException {
    redis.send(IntStream.range(0, 600).mapToObj(i -> "RPUSH q " + i).toArray(String[]::new));
    redis.send("LLEN q", "LPOP q", "RPUSH r x", "LPOP r", "PING").endOutput();
    IntStream.rangeClosed(1, 600).forEach(length -> redis.expect(":" + length));
    redis.expect(":600", "0", ":1", "x", "+PONG").closed();
  }

  @Test
  void theReplyToAPushLeavesOutLaterPushesThatAreNotConfirmed() {
    Queue<MessageLog.AppendListener> held = new ConcurrentLinkedQueue<>();
    replace(
        RunningGateway.withLog(
            new ScriptedLog() {
              @Override
              void published(AppendListener listener) {
                held.add(listener);
              }
            }));
    redis.send("RPUSH q a");
    until(() -> held.size() == 1);
    redis.send("RPUSH q b c");
    until(() -> held.size() == 2);
    held.remove().appended(Durability.LOG);
    redis.expect(":1");
    connect().is("LLEN q", ":1");
    held.remove().appended(Durability.LOG);
    redis.expect(":3");
  }

  @Test
  void aTransactionDoesNotBlockAndIsAbortedByARefusal() {
    redis.send("MULTI", "RPUSH q a", "RPUSH q b", "BLPOP none 0", "LLEN q", "EXEC");
    redis.expect("+OK", "+QUEUED", "+QUEUED", "+QUEUED", "+QUEUED", "[:1, :2, nil, :2]");
    redis.is("MULTI", "+OK").is("RPUSH q c", "+QUEUED").fails("SET k v", "ERR unknown command");
    redis.fails("EXEC", "EXECABORT").is("LLEN q", ":2");
  }

  @Test
  void waitingCreatesNoTopicAndTakesNothingForAClientThatHasGone() {
    RedisPeer gone = connect().send("BLPOP q 0", "BLPOP q 0");
    untilBlocked(1);
    assertThat(gateway.broker().hasTopic("q")).isFalse();
    gone.close();
    untilBlocked(0);
    redis.is("RPUSH q a", ":1").is("BLPOP none q 0", "[q, a]").is("BLPOP q 0.001", "nil");
  }

  @Test
  void eachBlockedClientGetsOneValue() {
    List<RedisPeer> workers =
        IntStream.range(0, 8).mapToObj(i -> connect().send("BRPOP q 0")).toList();
    untilBlocked(8);
    redis.is("LPUSH q 0 1 2 3 4 5 6 7", ":8");
    assertThat(workers.stream().map(RedisPeer::next))
        .containsExactlyInAnyOrderElementsOf(
            IntStream.range(0, 8).mapToObj(i -> "[q, " + i + "]").toList());
  }

  @Test
  void aMovedValueComesBackAfterItsDeadlineAndEndsAsADeadLetter() {
    retryMoves();
    redis.is("LPUSH jobs a b", ":2").is("BRPOPLPUSH jobs busy 0", "a");
    redis.is("RPOPLPUSH jobs busy", "b").is("LRANGE busy 0 -1", "[b, a]").is("LLEN jobs", ":0");
    redis.is("LREM busy 1 a", ":1");
    gateway
        .broker()
        .admin()
        .alterGroup("jobs", "redis", GroupSettings.unchanged().withMaxRetries(1));
    gateway.advance(Duration.ofMinutes(59));
    redis.is("LLEN busy", ":1");
    gateway.advance(Duration.ofMinutes(2));
    gateway.advance(Duration.ofMinutes(1));
    redis.is("LLEN busy", ":0").is("BLMOVE jobs busy RIGHT LEFT 0", "b");
    redis.is("RPOPLPUSH busy jobs", "b");
    until(() -> gateway.broker().hasTopic("$dlq/jobs/redis"));
    redis.is("LLEN jobs", ":0");
  }

  @Test
  void aKillReturnsWhatWasMovedAndNotRemoved() {
    retryMoves();
    redis.is("LPUSH jobs a b c d", ":4").is("RPOPLPUSH jobs busy", "a");
    redis.is("RPOPLPUSH jobs busy", "b").is("LREM busy 0 b", ":1");
    kill();
    redis.is("LLEN jobs", ":3").is("LRANGE jobs 0 -1", "[d, c, a]").is("EXISTS busy", ":0");
    redis.is("RPOP jobs 9", "[a, c, d]");
  }

  @Test
  void aMoveToAListPublishes() {
    redis.is("RPUSH from a", ":1").is("RPUSH to b", ":1").is("LMOVE from to LEFT RIGHT", "a");
    kill();
    redis.is("LLEN from", ":0").is("LPOP to 2", "[b, a]");
  }

  @Test
  @Tag("slow")
  void aBacklogBeyondTheMemoryLimitComesOutInOrder() {
    String padding = "x".repeat(500_000);
    IntStream.range(0, 160).forEach(i -> redis.is("RPUSH q " + i + padding, ":" + (i + 1)));
    assertThat(redis.call("LINDEX q 7")).startsWith("7x");
    redis.fails("LRANGE q 0 -1", "ERR this range takes more than");
    IntStream.range(0, 160).forEach(i -> assertThat(redis.call("LPOP q")).startsWith(i + "x"));
    redis.is("LPOP q", "nil");
  }

  @Test
  void anIdleEmptyListGoesAndItsValuesDoNotComeAgain() {
    try (RedisPeer once = new RedisPeer(gateway.port())) {
      once.is("RPUSH reply a", ":1").is("LPOP reply", "a").is("RPUSH kept b", ":1");
    }
    until(() -> {
      gateway.advance(Duration.ofSeconds(6));
      return !gateway.broker().hasTopic("reply");
    });
    redis.is("LPOP reply", "nil").is("SCAN 0", "[0, [kept]]");
  }

  @Test
  void anIdleEmptyListStaysForItsDeadLetters() {
    retryMoves();
    try (RedisPeer once = new RedisPeer(gateway.port())) {
      once.is("RPUSH jobs a", ":1").is("RPUSH reply b", ":1").is("LPOP reply", "b");
      var noRetries = GroupSettings.unchanged().withMaxRetries(0);
      gateway.broker().admin().alterGroup("jobs", "redis", noRetries);
      once.is("RPOPLPUSH jobs busy", "a").is("RPOPLPUSH busy jobs", "a");
    }
    until(() -> {
      gateway.advance(Duration.ofSeconds(6));
      return !gateway.broker().hasTopic("reply");
    });
    assertThat(gateway.broker().findGroup("jobs", "redis")).isPresent();
  }

  @Test
  void listsAndChannelsCrossProtocols() {
    try (MqttPeer mqtt = MqttPeer.five(gateway.port(), "m").subscribe("out", "00");
        HttpPeer http = new HttpPeer(gateway.port())) {
      RedisPeer worker = connect().send("BLPOP in 0");
      untilBlocked(1);
      mqtt.publish(2, "in", 1, "", "from MQTT").next();
      worker.expect("[in, from MQTT]");
      http.post("/api/v1/topics/in/messages", "from HTTP").expect(200);
      worker.is("BLPOP in 0", "[in, from HTTP]");

      redis.is("RPUSH out value", ":1");
      assertThat(mqtt.receive().payload()).isEqualTo("value");
      assertThat(http.get("/api/v1/groups").body()).contains("\"redis\"");
      assertThat(http.get("/api/v1/connections").body()).contains("\"redis\"");

      worker.is("SUBSCRIBE news", "[subscribe, news, :1]");
      http.post("/api/v1/topics/redis%2Fchannels/messages", "hello", "Blipmq-Key", "news")
          .expect(200);
      worker.expect("[message, news, hello]");
    }
  }

  @Test
  void noTwoKeysShareATopic() {
    List<String> keys = List.of("", "a#", "$x", "%", "\u00ff", "\u00fe", "db1/q", "q");
    keys.forEach(key -> redis.is("RPUSH " + key + " v", ":1"));
    keys.forEach(key -> assertThat(redis.call("SCAN 0")).contains(key));
    redis.is("SELECT 1", "+OK").is("RPUSH q v", ":1").is("SCAN 0", "[0, [q]]");
    assertThat(gateway.broker().hasTopic("db1/q")).isTrue();
  }

  @Test
  void subscribersGetPushesInResp3() {
    RedisPeer listener = connect();
    assertThat(listener.call("HELLO 3")).startsWith("%[server, redis, version, 7.2.4, proto, :3");
    listener.is("PSUBSCRIBE n[a-f]?s*", ">[psubscribe, n[a-f]?s*, :1]");
    redis.is("PUBLISH nows 0", ":0").is("SPUBLISH news 1", ":0").is("PUBLISH news 2", ":1");
    listener.expect(">[pmessage, n[a-f]?s*, news, 2]").is("LPOP q", "_");
  }

  @Test
  void aSubscriberThatDoesNotReadIsClosed() {
    connect().is("SUBSCRIBE news", "[subscribe, news, :1]");
    String publish = "PUBLISH news " + "x".repeat(1_000_000);
    until(() -> redis.call(publish).equals(":0"));
  }

  @Test
  void permissionsApply() {
    var keys = new KeyRing().with("in", List.of("q"), List.of());
    keys.with("both", List.of("q"), List.of("q"));
    replace(RunningGateway.withLog(new KeptLog(), keys));
    redis.fails("LPUSH q a", "NOAUTH").fails("HELLO 3", "NOAUTH").fails("AUTH no", "WRONGPASS");
    redis.is("AUTH in", "+OK").is("LPUSH q a", ":1").fails("LPUSH other a", "NOPERM");
    for (String refused :
        List.of("LPOP q", "LRANGE q 0 0", "DEL q", "LLEN other", "PUBLISH c m", "SUBSCRIBE c")) {
      redis.fails(refused, "NOPERM");
    }
    redis.is("AUTH default both", "+OK").fails("RPOPLPUSH q other", "NOPERM").is("DEL q", ":1");
    redis.is("LPUSH q a", ":1");
    gateway.broker().subscribe("q", SubscribeOptions.group("java"), () -> {}).close();
    redis
        .fails("DEL q", "NOPERM")
        .is("SUBSCRIBE +switch-master", "[subscribe, +switch-master, :1]");
  }

  @Test
  void refusalsSayWhyAndKeepTheConnection() {
    assertThat(redis.call("EVALSHA abc 0")).contains("unknown command", "no Lua", "BullMQ");
    assertThat(redis.call("ZADD k 1 v")).contains("not a cache", "Celery", "transport", "huey");
    redis.fails("RPUSH q " + "x".repeat(2_000_000), "ERR an argument of 2000000 bytes");
    redis.is("SENTINEL GET-MASTER-ADDR-BY-NAME any", "[127.0.0.1, " + gateway.port() + "]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "PING\r\n",
        "*2000000000\r\n",
        "*1\r\n$9999999999",
        "*1\r\n*1\r\n*1\r\n",
        "*-1\r\n"
      })
  void aBadFrameClosesAfterTheAnswersBeforeIt(String bytes) throws IOException {
    redis.raw("*3\r\n$5\r\nRPUSH\r\n$1\r\nq\r\n$1\r\na\r\n" + bytes).expect(":1");
    assertThat(redis.next()).startsWith("-ERR Protocol error");
    redis.closed();
    connect().is("LPOP q", "a");
  }

  @ParameterizedTest
  @ValueSource(strings = {"PING\r\n", "PING\n", "ping\r\n"})
  void answersAnInlinePingAndNoOtherInlineCommand(String line) throws IOException {
    RedisPeer check = connect().raw(line).expect("+PONG").is("ECHO a", "a");
    assertThat(check.raw("RPUSH q a\r\n").next()).startsWith("-ERR Protocol error");
    check.closed();
    redis.is("LLEN q", ":0");
  }
}
