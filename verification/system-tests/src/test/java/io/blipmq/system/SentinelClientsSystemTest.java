package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.masterreplica.MasterReplica;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.config.ReadMode;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisSentinelPool;

/** Six libraries push through Sentinel while the leader of three nodes is paused, then killed. */
@Tag("slow")
final class SentinelClientsSystemTest {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final String HOST = "127.0.0.1";

  @TempDir Path folder;

  /** For each library, the values that were confirmed to it. Its name is also its key. */
  private final Map<String, Callable<List<String>>> confirmed = new TreeMap<>();

  private final List<AutoCloseable> opened = new ArrayList<>();

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : opened.reversed()) {
      each.close();
    }
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.add(resource);
    return resource;
  }

  @Test
  void everyClientFindsTheNextLeaderAndLosesNothing() throws Exception {
    RunningCluster cluster = open(new RunningCluster(folder, 3)).start();
    List<Integer> ports = cluster.names().stream().map(name -> cluster.node(name).port()).toList();
    startProgram("redis-py", ports, "redis-py-python", script("sentinel_client.py"));
    startProgram("ioredis", ports, "node", script("sentinel-clients.js"), "ioredis");
    startProgram("node-redis", ports, "node", script("sentinel-clients.js"), "node-redis");
    startJedis(ports);
    startLettuce(ports);
    startRedisson(ports);
    awaitProgress("the start");

    String paused = cluster.leader();
    signal("STOP", cluster.node(paused));
    awaitProgress("a pause");
    signal("CONT", cluster.node(paused));
    cluster.awaitReady(paused);
    awaitProgress("the paused node's return");

    cluster.node(cluster.leader()).process().destroyForcibly().waitFor();
    awaitProgress("a kill");

    try (Jedis reader = new Jedis(HOST, cluster.node(cluster.leader()).port())) {
      for (var client : confirmed.entrySet()) {
        List<String> expected = List.copyOf(client.getValue().call());
        assertThat(reader.lrange(client.getKey(), 0, -1)).as(client.getKey()).containsAll(expected);
      }
    }
  }

  private void awaitProgress(String event) throws Exception {
    long start = System.nanoTime();
    Map<String, Integer> waiting = new TreeMap<>();
    for (var client : confirmed.entrySet()) {
      waiting.put(client.getKey(), client.getValue().call().size() + 3);
    }
    await("pushes after " + event)
        .atMost(LONG)
        .untilAsserted(() -> {
          for (String name : List.copyOf(waiting.keySet())) {
            if (confirmed.getOrDefault(name, List::of).call().size()
                >= waiting.getOrDefault(name, 0)) {
              waiting.remove(name);
              System.out.printf(
                  "%s pushes %d ms after %s%n",
                  name, (System.nanoTime() - start) / 1_000_000, event);
            }
          }
          assertThat(waiting).isEmpty();
        });
  }

  private void signal(String name, Daemon node) throws Exception {
    var _ = Running.of(folder, "sh", "-c", "kill -" + name + " " + node.process().pid()).output();
  }

  private static String script(String name) {
    return Path.of("../third-party-clients", name).toAbsolutePath().toString();
  }

  private void startProgram(String name, List<Integer> ports, String... command)
      throws IOException {
    Path output = folder.resolve(name + ".txt");
    String[] all =
        Running.join(command, ports.stream().map(String::valueOf).toArray(String[]::new));
    Process process =
        new ProcessBuilder(all).redirectErrorStream(true).redirectOutput(output.toFile()).start();
    opened.add(() -> {
      process.destroyForcibly().waitFor();
      Files.readAllLines(output).stream()
          .filter(line -> !line.matches("\\d+"))
          .distinct()
          .forEach(line -> System.out.println(name + ": " + line));
    });
    confirmed.put(
        name,
        () -> Files.readAllLines(output).stream().filter(line -> line.matches("\\d+")).toList());
  }

  private void startPushing(String name, Consumer<String> push) {
    List<String> values = new CopyOnWriteArrayList<>();
    confirmed.put(name, () -> values);
    var next = new AtomicInteger();
    var timer = Executors.newSingleThreadScheduledExecutor();
    opened.add(timer::shutdownNow);
    Runnable once =
        () -> {
          String value = Integer.toString(next.getAndIncrement());
          try {
            push.accept(value);
            values.add(value);
          } catch (RuntimeException e) {
            System.out.println(name + " failed: " + e);
          }
        };
    var _ = timer.scheduleWithFixedDelay(once, 0, 100, TimeUnit.MILLISECONDS);
  }

  @SuppressWarnings("deprecation") // the pool that most programs use
  private void startJedis(List<Integer> ports) {
    Set<String> sentinels = new TreeSet<>();
    ports.forEach(port -> sentinels.add(HOST + ":" + port));
    var pool = open(new JedisSentinelPool("queue", sentinels));
    startPushing(
        "jedis",
        value -> {
          try (Jedis jedis = pool.getResource()) {
            jedis.rpush("jedis", value);
          }
        });
  }

  private void startLettuce(List<Integer> ports) {
    var uri = RedisURI.builder().withSentinelMasterId("queue").withTimeout(Duration.ofSeconds(2));
    ports.forEach(port -> uri.withSentinel(HOST, port));
    RedisClient client = open(RedisClient.create());
    var connection = open(MasterReplica.connect(client, StringCodec.UTF8, uri.build()));
    startPushing("lettuce", value -> connection.sync().rpush("lettuce", value));
  }

  private void startRedisson(List<Integer> ports) {
    Config config = new Config().setCodec(org.redisson.client.codec.StringCodec.INSTANCE);
    var sentinels = config.useSentinelServers().setMasterName("queue").setReadMode(ReadMode.MASTER);
    ports.forEach(port -> sentinels.addSentinelAddress("redis://" + HOST + ":" + port));
    RedissonClient client = Redisson.create(config);
    opened.add(client::shutdown);
    assertThatThrownBy(() -> client.getLock("lock").tryLock()).hasMessageContaining("no Lua");
    startPushing("redisson", value -> client.getQueue("redisson").add(value));
  }
}
