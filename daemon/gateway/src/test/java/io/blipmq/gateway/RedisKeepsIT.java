package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** With the default settings, the broker keeps what Redis would keep. */
final class RedisKeepsIT extends RedisFixture {
  @Test
  void aStreamWithoutAJournalKeepsMoreThanTheHistoryInMemory() {
    replace(RunningGateway.start());
    for (int i = 0; i < 3_000; i++) {
      redis.call("XADD ledger * n " + i);
    }
    redis.is("XLEN ledger", ":3000");
  }

  @Test
  void aStreamObeysARetentionOfItsOwn() {
    gateway
        .broker()
        .admin()
        .create("s", TopicOptions.defaults().withRetention(Retention.ofMessages(1)));
    redis.call("XADD s * n 1");
    redis.call("XADD s * n 2");
    redis.is("XLEN s", ":1");
  }

  @Test
  void aProgramCanDeclareItsStreamAtEachStart() {
    gateway.broker().admin().create("s", TopicOptions.defaults());
    redis.call("XADD s * n 1");
    gateway.broker().admin().create("s", TopicOptions.defaults());
    gateway.broker().admin().alter("s", TopicOptions.defaults());
    assertThat(gateway.broker().topic("s").options().retention()).contains(Retention.unlimited());
  }

  @Test
  void topicsThatNoClientAddsEntriesToKeepOnlyHistory() {
    gateway.broker().admin().create("stamped", TopicOptions.defaults());
    gateway
        .broker()
        .admin()
        .alterTopic("stamped", TopicSettings.unchanged().withBrokerTimestamps());
    redis.is("XGROUP CREATE read g 0 MKSTREAM", "+OK");
    kill();
    assertThat(gateway.broker().topic("stamped").options().retention()).isEmpty();
    assertThat(gateway.broker().topic("read").options().retention()).isEmpty();
  }

  @Test
  void movedValuesStayWhereTheyAre() {
    redis.is("RPUSH outbox a bad", ":2").is("RPOPLPUSH outbox parked", "bad");
    redis.is("LMOVE outbox sent LEFT RIGHT", "a");
    kill();
    gateway.advance(Duration.ofDays(1));
    redis.is("LLEN outbox", ":0").is("LRANGE sent 0 -1", "[a]").is("LRANGE parked 0 -1", "[bad]");
  }

  @Test
  void aKillAtAnyRecordOfAMoveKeepsTheValue() {
    redis.is("RPUSH work a", ":1");
    int before = log.size();
    redis.is("LMOVE work busy LEFT RIGHT", "a");
    int answered = log.size();
    for (int records = before; records <= answered; records++) {
      replace(RunningGateway.withLog(log.copy(records)));
      assertThat(redis.call("LLEN work") + redis.call("LLEN busy")).contains(":1");
    }
    redis.is("LLEN work", ":0").is("LRANGE busy 0 -1", "[a]");
  }

  @Test
  void aKeptViewBecomesAListWhenRetriesAreTurnedOff() {
    replace(RunningGateway.withLog(log, RedisFixture::retrying));
    redis.is("RPUSH q a b c", ":3");
    gateway.broker().admin().alterGroup("q", "redis", GroupSettings.of(Map.of("keep_leases", "1")));
    redis.is("LMOVE q busy LEFT RIGHT", "a").is("LMOVE q busy LEFT RIGHT", "b");
    for (int restarts = 0; restarts < 2; restarts++) {
      kill();
      redis.is("LRANGE busy 0 -1", "[a, b]").is("LRANGE q 0 -1", "[c]");
      gateway.advance(Duration.ofDays(1));
    }
  }

  @Test
  void aRotatedListKeepsItsExpiry() {
    redis.is("RPUSH ring a", ":1").is("EXPIRE ring 100", ":1");
    redis.is("RPOPLPUSH ring ring", "a").is("TTL ring", ":100");
    redis.is("BLMOVE ring ring LEFT RIGHT 0", "a").is("TTL ring", ":100");
    redis
        .is("LPOP ring", "a")
        .is("EXISTS ring", ":0")
        .is("RPUSH ring b", ":1")
        .is("TTL ring", ":-1");
  }

  @Test
  void aKeyExpiresAtAGivenTime() {
    long due = gateway.broker().environment().wall().millis() / 1_000 + 100;
    redis.is("RPUSH q a", ":1").is("EXPIRETIME q", ":-1").is("PEXPIRETIME none", ":-2");
    redis.is("EXPIREAT q " + due, ":1").is("PEXPIRETIME q", ":" + due * 1_000);
    redis.is("PEXPIREAT q " + (due + 1) * 1_000 + " LT", ":0").is("EXPIRETIME q", ":" + due);
    redis.fails("EXPIREAT q " + Long.MAX_VALUE, "ERR invalid expire time in 'expireat' command");
    gateway.advance(Duration.ofSeconds(101));
    redis
        .is("EXISTS q", ":0")
        .is("RPUSH r a", ":1")
        .is("PEXPIREAT r -1", ":1")
        .is("EXISTS r", ":0");
  }
}
