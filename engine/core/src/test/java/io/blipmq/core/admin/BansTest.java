package io.blipmq.core.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Ban;
import io.blipmq.api.Bans;
import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.topic.table.BanList;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BansTest {
  private final MemoryLog log = new MemoryLog();
  private final Engine engine = Engine.on(log);
  private final Bans bans = engine.broker.admin().bans();

  /** Waits in another thread, while this one answers for the log. */
  private <T> T waiting(Supplier<T> work) {
    CompletableFuture<T> done = CompletableFuture.supplyAsync(work);
    await()
        .pollInSameThread()
        .until(() -> {
          engine.settle();
          return done.isDone();
        });
    return done.join();
  }

  @Test
  void aBanForATimeEndsAndIsRemoved() {
    engine.publish("t", Engine.qos0("starts the maintenance"));
    Ban lasting = waiting(() -> bans.add("user:anna", "floods")).ban();
    Ban brief = waiting(() -> bans.add("claim:tenant=acme", Duration.ofSeconds(5), "")).ban();
    engine.advance(Duration.ofSeconds(4));
    assertThat(bans.list("", 10)).containsExactly(brief, lasting);

    engine.advance(Duration.ofSeconds(1));
    assertThat(bans.list("", 10)).containsExactly(lasting);
    assertThat(bans.remove(brief.login())).isFalse();
    assertThat(engine.restart().broker.table(BanList.TABLE).entries())
        .containsOnlyKeys("user:anna");
  }

  @Test
  void aChangeThatTheLogRefusesIsUndone() {
    Ban kept = waiting(() -> bans.add("user:anna", "")).ban();
    List<String> changes = new ArrayList<>();
    engine
        .broker
        .admin()
        .clients()
        .enforceBans((login, ban) -> changes.add(login + " " + (ban != null)));
    log.failWith(new BlipException.StorageFull("full"));

    assertThatThrownBy(() -> waiting(() -> bans.add("user:bob", "")))
        .hasCauseInstanceOf(BlipException.StorageFull.class);
    assertThatThrownBy(() -> waiting(() -> bans.remove("user:anna")))
        .hasCauseInstanceOf(BlipException.StorageFull.class);
    assertThat(bans.list("", 10)).containsExactly(kept);
    assertThat(changes)
        .containsExactly(
            "user:anna true",
            "user:bob true",
            "user:bob false",
            "user:anna false",
            "user:anna true");
  }

  @Test
  void aClusterWithAnOldMemberRefusesBans() {
    MemoryLog shared = new MemoryLog().replicated();
    shared.hasOldMember(true);
    Bans mixed = Engine.on(shared).broker.admin().bans();

    assertThatThrownBy(() -> mixed.add("user:anna", "")).hasMessageContaining("would ignore a ban");
    assertThat(mixed.list("", 10)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "user:", "jwt:anna", "claim:tenant", "group:a", "a b", "user:a\nb"})
  void refusesANameThatNoLoginHas(String login) {
    assertThatThrownBy(() -> bans.add(login, "")).isInstanceOf(BlipException.InvalidRequest.class);
  }

  @Test
  void aScheduleCannotClaimASender() {
    Message claimed = Message.builder("x").header(Message.SENDER, "user:anna").build();

    assertThatThrownBy(() ->
            engine.broker.admin().schedules().declare(Schedule.of("s", "@daily", "t", claimed)))
        .hasMessageContaining("only the broker sets");
  }
}
