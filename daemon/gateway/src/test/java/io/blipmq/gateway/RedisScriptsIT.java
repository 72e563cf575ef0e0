package io.blipmq.gateway;

import io.blipmq.api.SubscribeOptions;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks the scripts that are recognized by their digests. */
final class RedisScriptsIT {
  private static final String LOGSTASH = "EVALSHA b9af23c13eeefc2ae7a9375fe3d3645e2e9c9fc8 1 ";
  private static final String KEDA = "EVALSHA f024d38f3b8ceec15a07369746e81089c1f100a0 1 ";

  @Test
  void logstashTakesBatchesAndKedaSeesTheLength() {
    try (var running = RunningGateway.start();
        var redis = new RedisPeer(running.port())) {
      redis.is(KEDA + "events", ":0").is(LOGSTASH + "events 124", "[]");
      redis.is("RPUSH events a b c", ":3").is(KEDA + "events", ":3");
      redis.is(LOGSTASH + "events 1", "[a, b]").is(LOGSTASH + "events 124", "[c]");
      redis.is(LOGSTASH + "events 124", "[]").is(KEDA + "events", ":0");
      redis.fails(LOGSTASH + "events", "ERR this script takes one key and one argument");
      redis.fails(LOGSTASH + "events -1", "ERR the batch size must be positive");
      redis.fails("EVALSHA abc 0", "ERR no scripting");
    }
  }

  @Test
  void anUnknownScriptAbortsItsTransaction() {
    try (var running = RunningGateway.start();
        var redis = new RedisPeer(running.port())) {
      redis
          .is("MULTI", "+OK")
          .is("RPUSH jobs a", "+QUEUED")
          .fails("EVAL return 0", "ERR no scripting");
      redis.fails("EXEC", "EXECABORT").is("LLEN jobs", ":0");
    }
  }

  @Test
  void aScriptNeedsThePermissionsOfItsCommand() {
    var keys = new KeyRing().with("writer", List.of("events"), List.of());
    try (var running = RunningGateway.with(keys, config -> config);
        var redis = new RedisPeer(running.port())) {
      redis.fails(KEDA + "events", "NOAUTH").is("AUTH writer", "+OK").is("RPUSH events a", ":1");
      redis.fails(LOGSTASH + "events 1", "NOPERM").fails(KEDA + "other", "NOPERM");
      redis.is(KEDA + "events", ":1");
    }
  }

  @Test
  void kedaIsRefusedForATopicThatOnlyOtherGroupsRead() {
    try (var running = RunningGateway.start();
        var redis = new RedisPeer(running.port())) {
      running.broker().subscribe("jobs", SubscribeOptions.group("java"), () -> {}).close();
      redis.fails(KEDA + "jobs", "WRONGTYPE this topic is not a list");
      redis.is("RPUSH jobs a", ":1").is(KEDA + "jobs", ":1");
    }
  }
}
