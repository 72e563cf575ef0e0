package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.topic.table.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.params.XClaimParams;
import redis.clients.jedis.params.XReadGroupParams;
import redis.clients.jedis.resps.StreamConsumerInfo;
import redis.clients.jedis.resps.StreamEntry;

/** Checks the engine's delivery guarantees over XREADGROUP, in memory and from the journal. */
final class StreamDeliveryIT {
  private static final Duration HOUR = Duration.ofHours(1);

  @TempDir Path folder;
  private StreamBroker broker;
  private Jedis redis;

  @BeforeEach
  void start() throws IOException {
    broker = new StreamBroker(folder, HOUR);
    redis = broker.client();
    createGroup("s");
  }

  @AfterEach
  void stop() {
    broker.close();
  }

  private void restart(Duration ackDeadline) throws IOException {
    broker.close();
    broker = new StreamBroker(folder, ackDeadline);
    redis = broker.client();
  }

  private void createGroup(String key) {
    redis.xgroupCreate(key, "g", new StreamEntryID(), true);
  }

  private StreamEntryID add(String key, String text) {
    return redis.xadd(key, StreamEntryID.NEW_ENTRY, Map.of("payload", text));
  }

  private static List<StreamEntry> read(
      Jedis client, String consumer, XReadGroupParams options, List<String> keys) {
    Map<String, StreamEntryID> from = new LinkedHashMap<>();
    keys.forEach(key -> from.put(key, StreamEntryID.XREADGROUP_UNDELIVERED_ENTRY));
    var found = client.xreadGroup("g", consumer, options, from);
    return found == null
        ? List.of()
        : found.stream().flatMap(one -> one.getValue().stream()).toList();
  }

  private StreamEntry next(String consumer) {
    return read(redis, consumer, new XReadGroupParams().count(1), List.of("s")).getFirst();
  }

  private static String text(StreamEntry entry) {
    return entry.getFields().getOrDefault("payload", "");
  }

  @ParameterizedTest(name = "on disk: {0}")
  @ValueSource(booleans = {false, true})
  void aKeyStaysWithOneConsumerUntilItIsAcknowledged(boolean onDisk) {
    for (String text : List.of("a1", "a2", "b1", "b2", "c1")) {
      broker.publish("s", Message.builder(text).key(text.substring(0, 1)).build());
    }
    if (onDisk) {
      broker.moveToDisk("s");
    }
    StreamEntry first = next("ann");
    assertThat(text(first)).isEqualTo("a1");
    assertThat(text(next("bob"))).isEqualTo("b1");
    assertThat(text(next("cy"))).isEqualTo("c1");

    redis.xack("s", "g", first.getID());
    assertThat(text(next("di"))).isEqualTo("a2");
    assertThat(redis.xgroupDelConsumer("s", "g", "bob")).isOne();
    assertThat(text(next("ed"))).isEqualTo("b1");
    assertThat(redis.xpending("s", "g").getConsumerMessageCount())
        .isEqualTo(Map.of("cy", 1L, "di", 1L, "ed", 1L));
  }

  @ParameterizedTest(name = "on disk: {0}")
  @ValueSource(booleans = {false, true})
  void anEntryReturnsAtItsDeadlineAndAClaimRestartsIt(boolean onDisk) {
    StreamEntryID claimed = add("s", "claimed");
    add("s", "abandoned");
    if (onDisk) {
      broker.moveToDisk("s");
    }
    assertThat(List.of(text(next("ann")), text(next("ann"))))
        .containsExactly("claimed", "abandoned");
    broker.advance(Duration.ofMinutes(59));
    assertThat(redis.xclaim("s", "g", "bob", 0, new XClaimParams(), claimed)).hasSize(1);
    assertThat(redis.xpending("s", "g").getTotal()).isEqualTo(2);

    broker.advance(Duration.ofMinutes(2));
    broker.advance(Duration.ofMinutes(1));
    assertThat(redis.xpending("s", "g").getConsumerMessageCount()).isEqualTo(Map.of("bob", 1L));
    assertThat(text(next("cy"))).isEqualTo("abandoned");
  }

  @Test
  void anUrgentStreamOnDiskIsNotOvertakenByOneInMemory() {
    add("s", "urgent");
    broker.moveToDisk("s");
    createGroup("normal");
    add("normal", "normal");

    assertThat(read(redis, "ann", new XReadGroupParams().count(1), List.of("s", "normal")))
        .map(StreamDeliveryIT::text)
        .containsExactly("urgent", "normal");
  }

  /** The model: no read stays blocked while one of its streams has an undelivered entry. */
  @Test
  void noBlockedReadMissesAnEntry() {
    List<String> keys = List.of("s", "t", "u");
    keys.subList(1, 3).forEach(this::createGroup);
    Random random = new Random(1);
    record Read(Jedis client, List<String> keys, CompletableFuture<List<StreamEntry>> reply) {}
    List<Read> blocked = new ArrayList<>();
    List<Jedis> idle = new ArrayList<>();
    List<String> undelivered = new ArrayList<>();
    var threads = Executors.newVirtualThreadPerTaskExecutor();
    for (int step = 0; step < 150; step++) {
      if (blocked.size() < 6 && random.nextInt(5) < 3) {
        List<String> some = new ArrayList<>(keys);
        Collections.shuffle(some, random);
        List<String> chosen = some.subList(0, 1 + random.nextInt(3));
        Jedis client = idle.isEmpty() ? broker.client() : idle.removeLast();
        String name = "worker" + random.nextInt(3);
        var options = new XReadGroupParams().count(1).block(0);
        blocked.add(
            new Read(
                client,
                chosen,
                CompletableFuture.supplyAsync(() -> read(client, name, options, chosen), threads)));
      } else {
        for (int i = random.nextInt(3); i >= 0; i--) {
          String key = keys.get(random.nextInt(3));
          undelivered.add(key + step + "." + i);
          add(key, undelivered.getLast());
        }
      }
      await("step " + step)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> {
            broker.advance(Duration.ofMillis(1));
            for (Read read : List.copyOf(blocked)) {
              if (read.reply().isDone()) {
                blocked.remove(read);
                idle.add(read.client());
                assertThat(read.reply().join())
                    .isNotEmpty()
                    .allMatch(entry -> undelivered.remove(text(entry)));
              }
            }
            return blocked.stream()
                .flatMap(read -> read.keys().stream())
                .noneMatch(key -> undelivered.stream().anyMatch(text -> text.startsWith(key)));
          });
    }
  }

  @Test
  void afterARestartXackSettlesOnlyEntriesThatWereDelivered() throws IOException {
    StreamEntryID delivered = add("s", "delivered");
    StreamEntryID waiting = add("s", "waiting");
    var _ = next("ann");
    restart(HOUR);

    assertThat(redis.xack("s", "g", waiting)).isZero();
    assertThat(redis.xack("s", "g", delivered)).isOne();
    assertThat(text(next("bob"))).isEqualTo("waiting");
  }

  @ParameterizedTest(name = "on disk: {0}")
  @ValueSource(booleans = {false, true})
  void keptLeasesStayWithTheirConsumersThroughARestart(boolean onDisk) throws IOException {
    broker.engine.admin().alterGroup("s", "g", GroupSettings.unchanged().withKeepLeases(true));
    StreamEntryID running = add("s", "running");
    StreamEntryID claimed = add("s", "claimed");
    add("s", "waiting");
    if (onDisk) {
      broker.moveToDisk("s");
    }
    assertThat(List.of(text(next("ann")), text(next("ann")))).containsExactly("running", "claimed");
    redis.xclaim("s", "g", "bob", 0, new XClaimParams(), claimed);
    restart(HOUR);

    assertThat(redis.xpending("s", "g").getConsumerMessageCount())
        .isEqualTo(Map.of("ann", 1L, "bob", 1L));
    assertThat(redis.xinfoConsumers2("s", "g"))
        .map(StreamConsumerInfo::getName)
        .containsExactly("ann", "bob");
    assertThat(text(next("cy"))).isEqualTo("waiting");
    assertThat(redis.xack("s", "g", running)).isOne();

    broker.advance(Duration.ofMinutes(59));
    assertThat(redis.xpending("s", "g").getTotal()).isEqualTo(2);
    broker.advance(Duration.ofMinutes(2));
    assertThat(redis.xpending("s", "g").getTotal()).isZero();
  }

  @Test
  void xackSettlesNoUnrecordedDelivery() throws IOException {
    redis.xgroupDestroy("s", "g");
    broker.engine.subscribe("s", SubscribeOptions.group("g"), () -> {}).close();
    StreamEntryID before = add("s", "before");
    var _ = next("ann");
    Table marks = broker.engine.table("redis/delivered");
    marks.entries().keySet().forEach(row -> marks.remove(row, Table.NOBODY));
    restart(HOUR);
    add("s", "after");

    assertThat(redis.xack("s", "g", before)).isZero();
    assertThat(broker.engine.table("redis/delivered").entries()).isEmpty();
    assertThat(text(next("bob"))).isEqualTo("before");
  }

  @Test
  void aChangedDefaultDeadlineReachesGroupsWithoutTheirOwn() throws IOException {
    List<String> keys = List.of("s", "older", "own");
    keys.subList(1, 3).forEach(this::createGroup);
    keys.forEach(key -> add(key, key));
    // An older release stored the default with the group, and no delivered offset.
    broker.engine.admin().alterGroup("older", "g", GroupSettings.unchanged().withAckDeadline(HOUR));
    broker
        .engine
        .admin()
        .alterGroup("own", "g", GroupSettings.unchanged().withAckDeadline(HOUR.plusMinutes(1)));
    Table marks = broker.engine.table("redis/delivered");
    marks.entries().keySet().forEach(row -> marks.remove(row, Table.NOBODY));
    restart(HOUR);
    restart(Duration.ofHours(3));

    assertThat(read(redis, "ann", new XReadGroupParams(), keys)).hasSize(3);
    broker.advance(Duration.ofHours(2));
    assertThat(keys).map(key -> redis.xpending(key, "g").getTotal()).containsExactly(1L, 1L, 0L);
  }

  @Test
  void unusedConsumerNamesMakeRoomForNewOnes() {
    add("s", "held");
    var _ = next("holder");
    long before = broker.engine.budget().usedBytes();
    for (int i = 0; i < 1_000; i++) {
      assertThat(read(redis, "x".repeat(1_000) + i, new XReadGroupParams(), List.of("s")))
          .isEmpty();
    }

    assertThat(broker.engine.budget().usedBytes() - before).isLessThan(512 << 10);
    assertThat(redis.xinfoConsumers2("s", "g"))
        .map(StreamConsumerInfo::getName)
        .contains("holder", "x".repeat(1_000) + 999);
  }
}
