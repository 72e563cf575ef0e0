package io.blipmq.gateway;

import static org.awaitility.Awaitility.await;

import io.blipmq.gateway.connection.config.RedisConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;

/** A broker that a test can replace or kill, and its Redis clients. */
abstract class RedisFixture {
  private final List<RedisPeer> peers = new ArrayList<>();
  UnaryOperator<GatewayConfig> config = UnaryOperator.identity();
  KeptLog log = new KeptLog();
  RunningGateway gateway = RunningGateway.withLog(log);
  RedisPeer redis = connect();

  @AfterEach
  final void stop() {
    peers.forEach(RedisPeer::close);
    gateway.close();
  }

  final RedisPeer connect() {
    peers.add(new RedisPeer(gateway.port()));
    return peers.getLast();
  }

  final void replace(RunningGateway next) {
    peers.forEach(RedisPeer::close);
    peers.clear();
    gateway.close();
    gateway = next;
    redis = connect();
  }

  /** Starts a broker that retries moved values, as do those that replace it after a kill. */
  final void retryMoves() {
    config = RedisFixture::retrying;
    kill();
  }

  static GatewayConfig retrying(GatewayConfig base) {
    return base.withRedis(new RedisConfig(Duration.ofHours(1), false, "m", true));
  }

  final void kill() {
    log = log.copy();
    replace(RunningGateway.withLog(log, config));
  }

  static void until(Callable<Boolean> condition) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(2))
        .atMost(Duration.ofSeconds(30))
        .until(condition);
  }

  final void untilBlocked(int clients) {
    until(() -> redis.call("INFO clients").contains("blocked_clients:" + clients + "\r"));
  }
}
