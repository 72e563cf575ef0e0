package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Keys with a time to live. */
final class RedisExpiryIT extends RedisFixture {
  @Test
  void listsAndStreamsExpireAlsoAfterAKill() {
    redis.is("RPUSH q a", ":1").is("RPUSH kept a", ":1").call("XADD s * f v");
    redis.is("TTL q", ":-1").is("TTL none", ":-2").is("EXPIRE none 1", ":0");
    redis.is("EXPIRE q 100", ":1").is("PEXPIRE s 200000", ":1").is("EXPIRE kept 1", ":1");
    redis.is("EXPIRE q 50 GT", ":0").is("EXPIRE q 500 LT", ":0").is("PERSIST kept", ":1");
    kill();
    gateway.advance(Duration.ofSeconds(99));
    redis.is("PTTL q", ":1000").is("LLEN q", ":1");
    gateway.advance(Duration.ofSeconds(2));
    redis.is("EXISTS q", ":0").is("TTL s", ":99");
    gateway.advance(Duration.ofSeconds(100));
    redis.is("SCAN 0", "[0, [kept]]").is("EXPIRE kept 0", ":1").is("EXISTS kept", ":0");
    assertThat(gateway.broker().table("redis/expirations").entries()).isEmpty();
  }

  @Test
  void aListThatWasEmptiedOrDeletedLosesItsTime() {
    redis.is("RPUSH q a", ":1").is("EXPIRE q 5", ":1").is("LPOP q", "a").is("RPUSH q b", ":1");
    redis.is("RPUSH r a", ":1").is("EXPIRE r 5", ":1").is("DEL r", ":1").is("RPUSH r b", ":1");
    gateway.advance(Duration.ofSeconds(6));
    redis.is("TTL q", ":-1").is("TTL r", ":-1");
  }

  @Test
  void aKeyStaysIfItsClientCouldNoLongerDeleteIt() {
    var keys = new KeyRing().with("app", List.of("q"), List.of("q"));
    replace(RunningGateway.withLog(new KeptLog(), keys.with("in", List.of("q"), List.of())));
    redis.is("AUTH in", "+OK").is("RPUSH q a", ":1").fails("EXPIRE q 5", "NOPERM");
    redis.is("AUTH app", "+OK").is("EXPIRE q 5", ":1");
    gateway.broker().subscribe("q", SubscribeOptions.group("java"), () -> {}).close();
    gateway.advance(Duration.ofSeconds(6));
    redis.is("LLEN q", ":1").is("TTL q", ":-1");
  }

  @Test
  void timesOfThisFormatAreRead() {
    redis.is("RPUSH q a", ":1");
    int id = gateway.broker().topic("q").id();
    Message row = Message.of(id + " 7000 false");
    gateway.broker().table("redis/expirations").put("q", row, Table.NOBODY);
    kill();
    redis.is("TTL q", ":7");
  }

  @Test
  void commandsSeeTheDueTimeBeforeTheTimerDoes() {
    retryMoves();
    for (String key : List.of("push", "move", "pop", "persist", "retyped")) {
      redis.is("RPUSH " + key + " running old", ":2").is("EXPIRE " + key + " 1", ":1");
    }
    redis.is("LMOVE push held LEFT LEFT", "running").call("XADD s * f old");
    redis.is("EXPIRE s 1", ":1").is("RPUSH source new", ":1");
    gateway.advanceWithoutTimers(Duration.ofSeconds(2));
    redis.is("RPUSH push new", ":1").is("LMOVE source move LEFT LEFT", "new");
    redis.is("LPOP pop", "nil").is("PERSIST persist", ":0").call("XADD s * f new");
    redis.call("XADD retyped * f new");
    gateway.advance(Duration.ofSeconds(1));
    redis.is("LRANGE move 0 -1", "[new]");
    kill();
    redis.is("LRANGE push 0 -1", "[new]").is("TTL push", ":-1").is("LPOP held", "running");
    redis.is("XLEN s", ":1").is("XLEN retyped", ":1");
  }

  @Test
  void aLateMessageOfAnotherProtocolSurvives() {
    redis.is("RPUSH q old", ":1").is("EXPIRE q 1", ":1");
    gateway.advanceWithoutTimers(Duration.ofSeconds(2));
    publish("q", "new");
    gateway.advance(Duration.ofSeconds(1));
    redis.is("LRANGE q 0 -1", "[new]").is("TTL q", ":-1");
    kill();
    redis.is("LRANGE q 0 -1", "[new]");
  }

  @Test
  void theTimeEndsWithTheLastValue() {
    for (String removal : List.of("LPOP q", "LREM q 0 a", "LTRIM q 1 0")) {
      redis.is("RPUSH q a", ":1").is("EXPIRE q 1", ":1").call(removal);
      publish("q", "new");
      gateway.advance(Duration.ofSeconds(2));
      redis.is("LPOP q", "new");
    }
    redis.is("RPUSH q a", ":1").is("EXPIRE q 1", ":1");
    redis.is("LMOVE q held LEFT LEFT", "a").is("LMOVE held q LEFT LEFT", "a");
    gateway.advance(Duration.ofSeconds(2));
    redis.is("LPOP q", "a");
  }

  @Test
  void retriesResumeAfterAListIsDeletedDuringAJob() {
    retryMoves();
    String take = "LMOVE q held LEFT RIGHT";
    for (String removal : List.of("DEL q", "EXPIRE q 1")) {
      redis.is("RPUSH q a unwanted", ":2").is(take, "a").is(removal, ":1");
      gateway.advance(Duration.ofSeconds(2));
      redis.is("RPUSH q b c crashes", ":3").is(take, "b").is("LRANGE held 0 -1", "[a, b]");
      redis.is("LREM held 1 a", ":1").is("LREM held 1 b", ":1");
      redis.is(take, "c").is("LREM held 1 c", ":1").is(take, "crashes");
      gateway.advance(Duration.ofMinutes(61));
      gateway.advance(Duration.ofMinutes(1));
      redis.is("LLEN held", ":0").is("LPOP q", "crashes");
    }
  }

  @Test
  void aLateMessageSurvivesAKillBeforeTheTimer() {
    redis.is("RPUSH q old", ":1").is("EXPIRE q 1", ":1");
    gateway.advanceWithoutTimers(Duration.ofSeconds(2));
    publish("q", "new");
    kill();
    gateway.advance(Duration.ofSeconds(3));
    redis.is("LRANGE q 0 -1", "[old, new]").is("TTL q", ":-1");
  }

  @Test
  void aLateMessageSurvivesIfItPrecedesTheRedisListener() {
    redis.is("RPUSH q old", ":1").is("EXPIRE q 1", ":1");
    gateway.advanceWithoutTimers(Duration.ofSeconds(2));
    log = log.copy();
    var environment = gateway.broker().environment();
    try (Broker alone =
        Broker.open(BrokerConfig.defaults(1L << 28), Optional.of(log), environment)) {
      publish(alone, "q", "new");
      kill();
    }
    gateway.advance(Duration.ofSeconds(3));
    redis.is("LRANGE q 0 -1", "[old, new]").is("TTL q", ":-1");
  }

  private void publish(String topic, String text) {
    publish(gateway.broker(), topic, text);
  }

  private static void publish(Broker broker, String topic, String text) {
    var listener =
        new PublishListener() {
          @Override
          public void confirmed(int partition, long offset, int count, Durability durability) {}

          @Override
          public void refused(ErrorCode code, String message) {
            throw new AssertionError(message);
          }
        };
    broker.topic(topic).publish(Publication.of(List.of(Message.of(text))), listener);
  }
}
