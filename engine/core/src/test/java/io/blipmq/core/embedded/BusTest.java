package io.blipmq.core.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.DeliveryListener;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import java.io.File;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A broker in memory handles every confirmed message, and never deadlocks its program. */
final class BusTest {
  @ParameterizedTest
  @CsvSource({
    "AT_LEAST_ONCE, false, false, 0",
    "AT_LEAST_ONCE, true, false, 0",
    "AT_LEAST_ONCE, false, true, 90",
    "AT_LEAST_ONCE, true, true, 90",
    "AT_MOST_ONCE, false, false, 90"
  })
  void onlyQos0OrAChosenPolicySkips(QoS qos, boolean grouped, boolean chosen, String first)
      throws InterruptedException {
    var options =
        (grouped ? SubscribeOptions.group("g") : SubscribeOptions.unnamed()).withCapacity(10);
    try (BlipMQ bus = BlipMQ.open();
        Consumer slow =
            bus.subscribe(
                "t", chosen ? options.withOverflow(OverflowPolicy.DROP_OLDEST) : options)) {
      for (int i = 0; i < 100; i++) {
        assertThat(bus.topic("t").publishAsync(Message.builder("" + i).qos(qos).build()))
            .isCompleted();
      }

      assertThat(slow.receive().text()).isEqualTo(first);
    }
  }

  @Test
  void closingFinishesTheBacklogOfAGroup() throws InterruptedException {
    var handled = new AtomicInteger();
    try (BlipMQ bus = BlipMQ.open();
        var _ = bus.subscribe("t", "g", slowly(handled, 1))) {
      for (int i = 0; i < 100; i++) {
        bus.publish("t", "goal");
      }
    }
    assertThat(handled).hasValue(100);
  }

  @Test
  void aConsumerThatNobodyReadsIsNamedAtTheMemoryLimit() {
    try (BlipMQ bus = BlipMQ.open(EmbeddedOptions.inMemory().withMemoryLimitBytes(4 << 20))) {
      bus.subscribe("rows/#", "import");

      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 1_000; i++) {
                  bus.publish("rows/a", new byte[20_000]);
                }
              })
          .isInstanceOf(BlipException.QueueFull.class)
          .hasMessageContaining("group import of rows/#");
    }
  }

  @ParameterizedTest
  @Tag("slow")
  @Timeout(180)
  @ValueSource(strings = {"slow", "large", "chain", "itself", "eachOther", "later"})
  void aProgramInASmallHeapHandlesEverything(String program) throws Exception {
    String java = ProcessHandle.current().info().command().orElseThrow();
    String path =
        System.getProperty("java.class.path")
            + File.pathSeparator
            + System.getProperty("jdk.module.path", "");
    Process process =
        new ProcessBuilder(java, "-Xmx128m", "-cp", path, Programs.class.getName(), program)
            .redirectErrorStream(true)
            .start();
    try {
      assertThat(new String(process.getInputStream().readAllBytes(), UTF_8)).isEmpty();
      assertThat(process.waitFor()).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  /** Returns a handler that pauses for a millisecond after every few messages. */
  private static DeliveryListener slowly(AtomicInteger handled, int few) {
    return _ -> {
      if (handled.incrementAndGet() % few == 0) {
        LockSupport.parkNanos(1_000_000);
      }
    };
  }

  /** Programs without options, which fail unless they have handled every message. */
  static final class Programs {
    private final BlipMQ bus = BlipMQ.open();
    private final AtomicInteger handled = new AtomicInteger();
    private final Semaphore expanded = new Semaphore(0);
    private int expanding;

    public static void main(String[] args) throws InterruptedException {
      var programs = new Programs();
      int expected = programs.run(args[0]);
      programs.expanded.acquire(programs.expanding);
      programs.bus.close();
      if (programs.handled.get() != expected) {
        throw new AssertionError(programs.handled + " of " + expected + " were handled");
      }
    }

    private int run(String name) throws InterruptedException {
      return switch (name) {
        case "slow" -> {
          bus.subscribe("a/#", slowly(handled, 300));
          yield publish("a/1", 1_000_000, 16);
        }
        case "large" -> {
          bus.subscribe("a", "g", slowly(handled, 2));
          yield publish("a", 3_000, 100_000);
        }
        case "chain" -> {
          bus.subscribe("a", first -> bus.publish("b", first.message()));
          bus.subscribe("b", "g", slowly(handled, 300));
          yield publish("a", 1_000_000, 16);
        }
        case "itself" -> expand("a", "a", new CountDownLatch(1));
        case "eachOther" -> {
          var both = new CountDownLatch(2);
          yield expand("a", "b", both) + expand("b", "a", both);
        }
        default -> {
          Consumer rows = bus.subscribe("a");
          int count = publish("a", 100_000, 16);
          rows.onMessage(_ -> handled.incrementAndGet());
          yield count;
        }
      };
    }

    private int publish(String topic, int count, int bytes) throws InterruptedException {
      for (int i = 0; i < count; i++) {
        bus.publish(topic, new byte[bytes]);
      }
      return count;
    }

    /** Starts a handler whose first call publishes far more than a capacity. */
    private int expand(String from, String to, CountDownLatch started) throws InterruptedException {
      bus.subscribe(
          from,
          order -> {
            if (order.size() > 0) {
              handled.incrementAndGet();
              return;
            }
            started.countDown();
            started.await();
            publish(to, 150_000, 16);
            expanded.release();
          });

      expanding++;
      bus.publish(from, "");
      return 150_000;
    }
  }
}
