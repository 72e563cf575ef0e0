package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.GroupSettings;
import io.lettuce.core.Consumer;
import io.lettuce.core.RedisClient;
import io.lettuce.core.XGroupCreateArgs;
import io.lettuce.core.XReadArgs;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.stream.ReadOffset;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.params.XAutoClaimParams;
import redis.clients.jedis.params.XReadGroupParams;
import redis.clients.jedis.resps.StreamEntry;

/** Jedis, Lettuce and Spring Data Redis against the daemon, as their users write them. */
@Tag("slow")
final class RedisStreamClientsSystemTest {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final String HOST = "127.0.0.1";

  @SuppressWarnings("NullAway.Init") // set before the tests
  private static Daemon daemon;

  @BeforeAll
  static void start(@TempDir Path folder) {
    daemon = Daemon.in(folder).start();
  }

  @AfterAll
  static void stop() {
    daemon.close();
  }

  private static Jedis jedis(Daemon server) {
    return new Jedis(HOST, server.port(), (int) LONG.toMillis());
  }

  private static List<StreamEntry> read(Jedis jedis, String key, String consumer, int count) {
    var params = XReadGroupParams.xReadGroupParams().count(count).block(0);
    var from = Map.of(key, StreamEntryID.XREADGROUP_UNDELIVERED_ENTRY);
    return jedis.xreadGroup("g", consumer, params, from).getFirst().getValue();
  }

  @Test
  void jedisUsesStreamsListsAndChannels() {
    try (Jedis jedis = jedis(daemon);
        Jedis listening = jedis(daemon)) {
      jedis.xgroupCreate("jedis", "g", new StreamEntryID(), true);
      Map<String, String> fields = Map.of("a", "ä", "b", "2");
      StreamEntryID id = jedis.xadd("jedis", StreamEntryID.NEW_ENTRY, fields);
      assertThat(read(jedis, "jedis", "ann", 9).getFirst().getFields()).isEqualTo(fields);
      var claimed =
          jedis.xautoclaim("jedis", "g", "bob", 0, new StreamEntryID(), new XAutoClaimParams());
      assertThat(claimed.getValue()).extracting(StreamEntry::getID).containsExactly(id);
      assertThat(jedis.xpending("jedis", "g").getConsumerMessageCount()).containsOnlyKeys("bob");
      assertThat(jedis.xack("jedis", "g", id)).isEqualTo(1);
      assertThat(jedis.xinfoStream("jedis").getLastGeneratedId()).isEqualTo(id);

      jedis.lpush("jedis:jobs", "1", "2");
      assertThat(jedis.brpop(0, "jedis:jobs")).containsExactly("jedis:jobs", "1");

      List<String> heard = new ArrayList<>();
      listening.subscribe(
          new JedisPubSub() {
            @Override
            public void onSubscribe(String channel, int subscriptions) {
              jedis.publish(channel, "hello");
            }

            @Override
            public void onMessage(String channel, String message) {
              heard.add(message);
              unsubscribe();
            }
          },
          "jedis:news");
      assertThat(heard).containsExactly("hello");
    }
  }

  @Test
  @SuppressWarnings("unchecked") // Lettuce takes offsets as generic varargs
  void lettuceUsesStreamsListsAndChannels() {
    try (RedisClient client = RedisClient.create("redis://" + HOST + ":" + daemon.port());
        var connection = client.connect();
        var listening = client.connectPubSub()) {
      var redis = connection.sync();
      var start = XReadArgs.StreamOffset.latest("lettuce");
      redis.xgroupCreate(start, "g", XGroupCreateArgs.Builder.mkstream());
      String id = redis.xadd("lettuce", Map.of("a", "1"));
      var entries =
          redis.xreadgroup(
              Consumer.from("g", "ann"), XReadArgs.StreamOffset.lastConsumed("lettuce"));
      assertThat(entries.getFirst().getBody()).isEqualTo(Map.of("a", "1"));
      assertThat(redis.xack("lettuce", "g", id)).isEqualTo(1);

      redis.rpush("lettuce:jobs", "1", "2");
      assertThat(redis.blpop(0, "lettuce:jobs").getValue()).isEqualTo("1");

      List<String> heard = new CopyOnWriteArrayList<>();
      listening.addListener(
          new RedisPubSubAdapter<>() {
            @Override
            public void message(String pattern, String channel, String message) {
              heard.add(message);
            }
          });
      listening.sync().psubscribe("lettuce:*");
      redis.publish("lettuce:news", "hello");
      await().atMost(LONG).until(() -> heard.equals(List.of("hello")));
    }
  }

  @Test
  void springsListenerGetsEntriesFromRedisAndJavaClients() throws InterruptedException {
    var factory = new LettuceConnectionFactory(HOST, daemon.port());
    factory.afterPropertiesSet();
    var container = StreamMessageListenerContainer.create(factory);
    try (BlipMQ java = daemon.client()) {
      var streams = new StringRedisTemplate(factory).<String, String>opsForStream();
      streams.createGroup("spring", "g");
      List<Map<String, String>> heard = new CopyOnWriteArrayList<>();
      container.receive(
          org.springframework.data.redis.connection.stream.Consumer.from("g", "ann"),
          StreamOffset.create("spring", ReadOffset.lastConsumed()),
          entry -> {
            streams.acknowledge("g", entry);
            heard.add(entry.getValue());
          });
      container.start();
      streams.add("spring", Map.of("from", "spring"));
      java.topic("spring").publish("java");
      await().atMost(LONG).until(() -> heard.size() == 2);
      assertThat(heard).containsExactly(Map.of("from", "spring"), Map.of("payload", "java"));
      assertThat(streams.pending("spring", "g").getTotalPendingMessages()).isZero();
    } finally {
      container.stop();
      factory.destroy();
    }
  }

  @Test
  void anEntryThatKillsItsConsumersBecomesADeadLetter() {
    try (Jedis jedis = jedis(daemon);
        BlipMQ java = daemon.client()) {
      jedis.xgroupCreate("deadly", "g", new StreamEntryID(), true);
      var settings = GroupSettings.unchanged().withAckDeadline(Duration.ofMillis(100));
      java.topics().alterGroup("deadly", "g", settings.withMaxRetries(1));
      StreamEntryID id = jedis.xadd("deadly", StreamEntryID.NEW_ENTRY, Map.of("job", "crash"));
      for (String name : List.of("ann", "bob")) {
        try (Jedis worker = jedis(daemon)) {
          assertThat(read(worker, "deadly", name, 1).getFirst().getID()).isEqualTo(id);
        }
      }
      URI letters = URI.create("http://" + HOST + ":" + daemon.port() + "/api/v1/dead-letters");
      await()
          .atMost(LONG)
          .untilAsserted(() -> {
            try (var body = letters.toURL().openStream()) {
              assertThat(new String(body.readAllBytes(), StandardCharsets.UTF_8))
                  .contains("\"deadly\"", "deadline");
            }
          });
    }
  }

  @Test
  void entriesGroupsAndDeletionsSurviveAKill(@TempDir Path folder) {
    List<StreamEntryID> ids = new ArrayList<>();
    try (Daemon first = Daemon.in(folder).start();
        Jedis jedis = jedis(first)) {
      jedis.xgroupCreate("s", "g", new StreamEntryID(), true);
      // More than memory keeps of a topic, so that the first ones come from the journal.
      for (int i = 0; i < 200; i++) {
        ids.add(jedis.xadd("s", StreamEntryID.NEW_ENTRY, Map.of("n", "x".repeat(100_000))));
      }
      assertThat(read(jedis, "s", "ann", 3)).hasSize(3);
      jedis.xack("s", "g", ids.get(0));
      jedis.xdel("s", ids.get(3));
      first.kill();
    }
    try (Daemon second = Daemon.in(folder).start();
        Jedis jedis = jedis(second)) {
      assertThat(jedis.xlen("s")).isEqualTo(199);
      assertThat(jedis.xrange("s", ids.get(2), ids.get(4)))
          .extracting(StreamEntry::getID)
          .containsExactly(ids.get(2), ids.get(4));
      assertThat(jedis.xack("s", "g", ids.get(1))).isEqualTo(1);
      assertThat(read(jedis, "s", "bob", 1).getFirst().getID()).isEqualTo(ids.get(2));
      assertThat(read(jedis, "s", "bob", 1).getFirst().getID()).isEqualTo(ids.get(4));
      assertThat(jedis.xadd("s", StreamEntryID.NEW_ENTRY, Map.of("n", "last")))
          .isGreaterThan(ids.getLast());
    }
  }
}
