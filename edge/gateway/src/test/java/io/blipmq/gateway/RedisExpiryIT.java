package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.table.Table;
import java.time.Duration;
import java.util.List;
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
}
