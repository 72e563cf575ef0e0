package io.blipmq.core.keyspace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.access.Completion;
import io.blipmq.core.admin.AuditEvent;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.topic.BrokerTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The keyspace checks permissions and audits by itself, whichever protocol calls it. */
final class KeyspaceTest {
  private static final Completion IGNORED = _ -> {};

  private final Engine engine = Engine.inMemory();
  private final Keyspace keys = Keyspace.open(engine.broker, Duration.ofMinutes(1), false);
  private final List<AuditEvent> audited = new ArrayList<>();
  private final Client stranger = new Client(false);
  private final Client worker = new Client(true);

  /** A client that may not manage, and may either publish and read everywhere, or nowhere. */
  private final class Client implements Caller, Publisher {
    private final boolean permitted;

    Client(boolean permitted) {
      this.permitted = permitted;
    }

    @Override
    public void checkManage() {
      throw new BlipException.NotPermitted("manage");
    }

    @Override
    public void checkWatch() {
      checkManage();
    }

    @Override
    public void checkSubscribe(String pattern) {
      if (!permitted) {
        throw new BlipException.NotPermitted(pattern);
      }
    }

    @Override
    public void checkPublish(String topic) {
      checkSubscribe(topic);
    }

    @Override
    public BrokerTopic topicToPublish(String topic) {
      return engine.broker.access(this).topicToPublish(topic);
    }

    @Override
    public boolean mayManage() {
      return false;
    }

    @Override
    public boolean mayWatch() {
      return false;
    }

    @Override
    public boolean mayRead(String topic) {
      return permitted;
    }

    @Override
    public boolean seesPayloads() {
      return true;
    }

    @Override
    public void audit(AuditEvent event, @Nullable BlipException failure) {
      audited.add(event);
    }
  }

  @Test
  void filtersAndRetainedMessagesNeedThePermissionToRead() {
    var filters = engine.broker.access(stranger).filters();
    var consumer = filters.subscribe(Optional.empty(), SubscribeOptions.unnamed(), () -> {});
    assertRefused(
        () -> filters.add(consumer, "t"),
        () -> filters.restore(consumer, "t"),
        () -> filters.retained("t"),
        () -> filters.retainedTopics("#"),
        () -> filters.findTopic("t"));
  }

  @Test
  void protocolsReachOnlyTheirOwnState() {
    engine.broker.subscribe("t", SubscribeOptions.group("g"), () -> {}).close();
    var state = engine.broker.protocolState();
    assertRefused(
        () -> state.table("api-keys"),
        () -> state.table("mqtt/retained"),
        () -> state.systemTopic("t"),
        () -> state.deleteQueue("t", "g"),
        () -> state.trimQueue("t", "g", 0));
  }

  private static void assertRefused(ThrowingCallable... calls) {
    for (ThrowingCallable call : calls) {
      assertThatThrownBy(call).isInstanceOf(BlipException.NotPermitted.class);
    }
  }

  private void fillStream(String key) {
    keys.streams().toAppend(worker, key, true);
    List.of("a", "b", "c").forEach(text -> engine.publish(key, text));
  }

  @Test
  void aCallerWithoutPermissionsGetsNoHandleAndCreatesNothing() {
    fillStream("s");

    assertRefused(
        () -> keys.key(stranger, "s"),
        () -> keys.lists().readable(stranger, "new"),
        () -> keys.lists().length(stranger, "new"),
        () -> keys.lists().hasValues(stranger, "new"),
        () -> keys.lists().toPush(stranger, "new", true),
        () -> keys.lists().readable(worker, "q").moveTo(stranger, "new", true, true),
        () -> keys.streams().find(stranger, "s"),
        () -> keys.streams().findGroup(stranger, "s", "g"),
        () -> keys.streams().watch(stranger, "new", () -> {}),
        () -> keys.streams().toAppend(stranger, "new", true),
        () -> keys.streams().openForGroup(stranger, "new", "g"),
        () -> keys.streams().eraser(stranger, "s"));
    assertThat(keys.keys(stranger)).isEmpty();
    assertThat(keys.keys(worker)).extracting(KeyAccess::topic).containsExactly("s");
  }

  @Test
  void destroyingADeclaredTopicTakesThePermissionToManage() {
    engine.broker.admin().create("declared", TopicOptions.defaults());
    fillStream("declared");
    KeyAccess key = keys.key(worker, "declared");

    assertRefused(
        () -> keys.delete(List.of(key), () -> IGNORED),
        () -> key.expireAt(Long.MAX_VALUE, IGNORED),
        () -> key.persist(IGNORED),
        () -> keys.streams().eraser(worker, "declared"));
    assertThat(keys.delete(List.of(keys.key(LocalCaller.BROKER, "declared")), () -> IGNORED))
        .isOne();
  }

  @Test
  void aTrimIsAuditedOnlyIfItRemovesEntries() {
    fillStream("s");
    var eraser = Objects.requireNonNull(keys.streams().eraser(worker, "s"));
    var keepOne = new TrimRule(1, null, false, -1);

    assertThat(eraser.trim(keepOne, () -> IGNORED)).isEqualTo(2);
    assertThat(eraser.trim(keepOne, () -> IGNORED)).isZero();
    assertThat(audited)
        .containsExactly(new AuditEvent("topic.purged", "s", Map.of("messages", 2L)));
  }
}
