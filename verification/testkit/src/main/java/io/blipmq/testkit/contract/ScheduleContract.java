package io.blipmq.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.api.Schedules;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** The guarantees of recurring jobs. */
public abstract class ScheduleContract extends BrokerContract {
  /** Not due while a test runs: the next such day is in 2044. */
  private static final String RARELY = "0 0 * FEB MON#5";

  private static Schedule rare(String name, Message message) {
    return Schedule.of(name, RARELY, "jobs", message);
  }

  @Test
  void publishesItsMessageAtTheDueTime() throws InterruptedException {
    Message message = Message.builder("tick").key("k").header("kind", "report").build();
    blip.schedules().declare(Schedule.of("each-second", "* * * * * *", "jobs", message));
    try (Consumer worker = blip.subscribe("jobs", SubscribeOptions.group("workers"))) {
      Delivery job = next(worker);

      assertThat(job.message().text()).isEqualTo("tick");
      assertThat(job.message().key()).contains("k");
      assertThat(job.headers().toMap())
          .containsEntry("kind", "report")
          .containsEntry(Schedule.NAME_HEADER, "each-second");
      Instant due = Instant.parse(job.headers().get(Schedule.TIME_HEADER).orElseThrow());
      assertThat(due).isBeforeOrEqualTo(job.message().created());
    }
  }

  @Test
  void declaresReplacesAndDeletes() {
    Schedules schedules = blip.schedules();
    Message message = Message.builder("ü").key("k").header("a", "b").ttl(LONG).build();
    Schedule schedule =
        rare("a/b ü", message).withZone("Europe/Berlin").withCatchUp(Duration.ofDays(2));

    assertThat(schedules.declare(schedule)).isTrue();
    assertThat(schedules.declare(schedule)).isFalse();
    ScheduleStatus status = schedules.find("a/b ü").orElseThrow();
    assertThat(status.schedule()).isEqualTo(schedule);
    assertThat(status.next()).isEqualTo(schedule.nextAfter(Instant.now()));
    assertThat(status.last()).isEmpty();

    Schedule changed = rare("a/b ü", Message.of("other"));
    assertThat(schedules.declare(changed)).isTrue();
    assertThat(schedules.list()).extracting(ScheduleStatus::schedule).containsExactly(changed);

    assertThat(schedules.delete("a/b ü")).isTrue();
    assertThat(schedules.delete("a/b ü")).isFalse();
    assertThat(schedules.find("a/b ü")).isEmpty();
  }

  @Test
  void listsInPagesThatAreBoundedByBytes() {
    Schedules schedules = blip.schedules();
    for (String name : new String[] {"c", "a", "b"}) {
      schedules.declare(rare(name, Message.of(new byte[400_000])));
    }

    assertThat(schedules.list("", 10)).extracting(ScheduleContract::name).containsExactly("a", "b");
    assertThat(schedules.list("a", 1)).extracting(ScheduleContract::name).containsExactly("b");
    assertThat(schedules.list()).extracting(ScheduleContract::name).containsExactly("a", "b", "c");
  }

  private static String name(ScheduleStatus status) {
    return status.schedule().name();
  }

  @Test
  void refusesTheBrokersOwnTopics() {
    Schedule schedule = Schedule.of("s", RARELY, "$SYS/audit", Message.of(""));

    assertThatThrownBy(() -> blip.schedules().declare(schedule))
        .isInstanceOf(BlipException.NotPermitted.class);
    assertThat(blip.schedules().list()).isEmpty();
  }
}
