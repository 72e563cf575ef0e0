package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.core.port.MessageLog.AppendListener;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client that repeats a removal takes any answer as proof that the removal is stored. */
final class RedisRepeatedRemovalsIT extends RedisFixture {
  private static final String REASON = "the disk does not answer";

  private volatile @Nullable BlipException failure;

  @BeforeEach
  void start() {
    replace(
        RunningGateway.withLog(
            new ScriptedLog() {
              @Override
              void changed(AppendListener listener) {
                if (failure != null) {
                  listener.failed(failure);
                } else {
                  listener.appended(Durability.LOG);
                }
              }
            }));
  }

  @ParameterizedTest
  @CsvSource({
    "LTRIM l 0 0, LLEN l, :1, LTRIM l 0 0",
    "LTRIM l 1 0, LLEN l, :0, DEL l",
    "DEL l, EXISTS l, :0, DEL l",
    "DEL l, EXISTS l, :0, LTRIM l 1 0",
    "DEL l, EXISTS l, :0, LREM l 0 a",
    "PERSIST l, TTL l, :-1, PERSIST l",
    "XDEL s ID, XLEN s, :1, XDEL s ID",
    "DEL s, EXISTS s, :0, XDEL s ID",
    "DEL s, EXISTS s, :0, XTRIM s MAXLEN 0",
    "DEL s, EXISTS s, :0, XACK s g ID",
    "XGROUP DESTROY s g, XINFO GROUPS s, [], XACK s g ID",
    "XGROUP DESTROY s g, XINFO GROUPS s, [], XGROUP DESTROY s g"
  })
  void failsWithTheRemovalThatDidItsWork(String first, String probe, String done, String second) {
    redis.is("RPUSH l a b", ":2").is("EXPIRE l 1000", ":1").call("XADD s * f old");
    String id = redis.call("XADD s * f new");
    redis.is("XGROUP CREATE s g 0", "+OK");
    failure = new BlipException.StorageFailed(REASON);

    assertThat(redis.call(first.replace("ID", id))).contains(REASON);
    redis.is(probe, done);

    assertThat(redis.call(second.replace("ID", id))).contains(REASON);
  }

  @Test
  void soDoesOneThatFollowsARangeInATransaction() {
    redis.is("RPUSH l a b", ":2");
    failure = new BlipException.StorageFailed(REASON);
    assertThat(redis.call("LTRIM l 1 0")).contains(REASON);

    redis.send("MULTI", "LRANGE l 0 -1", "LTRIM l 1 0", "EXEC").expect("+OK", "+QUEUED", "+QUEUED");

    assertThat(redis.next()).contains(REASON);
  }

  @Test
  void succeedsOnAFullDiskAsADeletionDoes() {
    redis.is("RPUSH big a", ":1").is("RPUSH empty a", ":1").is("RPUSH other a", ":1");
    failure = new BlipException.StorageFull("no space");
    redis.is("LPOP empty", "a");

    redis.is("DEL big empty", ":1").is("PERSIST other", ":0");
  }
}
