package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.TopicOptions;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What one Redis client can take from the others: memory, and their keys. */
final class RedisLimitsIT extends RedisFixture {
  @Test
  void blockedPopsAreCountedAndLimited() {
    String pop =
        IntStream.range(0, 1_000)
            .mapToObj(i -> "q" + i + "x".repeat(150))
            .collect(Collectors.joining(" ", "BLPOP ", " 0"));
    long before = gateway.broker().budget().usedBytes();
    List<RedisPeer> workers = IntStream.range(0, 17).mapToObj(i -> connect().send(pop)).toList();
    untilBlocked(17);
    assertThat(gateway.broker().budget().usedBytes() - before).isGreaterThan(16_000_000);
    redis.fails(pop, "OOM").is("BLPOP one 0.001", "nil");
    workers.forEach(RedisPeer::close);
    untilBlocked(0);
    assertThat(gateway.broker().budget().usedBytes() - before).isLessThan(100_000);
  }

  @Test
  void aDeclaredTopicWithoutARedisGroupNeedsManageToBeDeleted() {
    var keys = new KeyRing().with("app", List.of("#"), List.of("#"));
    replace(RunningGateway.withLog(new KeptLog(), keys));
    gateway.broker().admin().create("orders", TopicOptions.defaults());
    redis.is("AUTH app", "+OK").call("XADD orders * a b");
    redis.fails("DEL orders", "NOPERM").is("XLEN orders", ":1");
    redis.call("XADD own * a b");
    redis.is("DEL own", ":1");
  }

  @Test
  void aLogShippersBatchIsAccepted() {
    redis.is("RPUSH logs" + (" " + "x".repeat(4_096)).repeat(2_048), ":2048");
  }
}
