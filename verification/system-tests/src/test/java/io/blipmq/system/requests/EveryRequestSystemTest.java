package io.blipmq.system.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Holds every protocol's table against one broker; {@code -Dblipmq.table=redis} selects one. */
@Tag("slow")
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class EveryRequestSystemTest {
  private static final boolean CAMPAIGN = Boolean.getBoolean("blipmq.campaign");
  private static final int CLIENTS_THAT_WAIT = 600;
  private static final int CLIENTS_THAT_DO_NOT_READ = 50;
  private static final int CLIENTS_THAT_STOP_SENDING = 160;
  private static final String LARGE = "x".repeat(900_000);

  @TempDir private static Path folder;
  private @Nullable SmallBroker running;

  static List<Dialect> dialects() {
    List<Dialect> all =
        List.of(
            new RedisDialect(),
            new HttpDialect(),
            new NativeDialect(2),
            new NativeDialect(1),
            new MqttDialect(4),
            new MqttDialect(5),
            new JsonLinesDialect(false),
            new JsonLinesDialect(true),
            new FlatBuffersDialect());
    String wanted = System.getProperty("blipmq.table", "");
    return all.stream().filter(dialect -> dialect.table().startsWith(wanted)).toList();
  }

  private SmallBroker broker() {
    return Objects.requireNonNull(running);
  }

  @BeforeEach
  void startUnlessRunning() throws IOException {
    if (running == null) {
      running = SmallBroker.start(Files.createTempDirectory(folder, "broker"));
    }
  }

  /** A damaged broker is replaced, so that only the test that damaged it fails. */
  @AfterEach
  void checkTheBroker() throws IOException {
    broker().disconnect();
    try {
      broker().assertHealthy();
    } catch (AssertionError damaged) {
      stop();
      throw damaged;
    }
  }

  @AfterAll
  void stop() {
    if (running != null) {
      running.close();
      running = null;
    }
  }

  @ParameterizedTest
  @MethodSource("dialects")
  void theTableHasEveryOperation(Dialect dialect) throws Exception {
    List<String> requests =
        Row.read(dialect.table()).stream()
            .flatMap(row -> row.steps().stream())
            .flatMap(List::stream)
            .toList();
    assertThat(dialect.offered(broker()))
        .isNotEmpty()
        .filteredOn(operation -> requests.stream().noneMatch(it -> dialect.sends(it, operation)))
        .as("operations without a row in %s; Row describes the format", dialect.table())
        .isEmpty();
  }

  @ParameterizedTest
  @MethodSource("dialects")
  void noKeyExceedsItsPermissions(Dialect dialect) throws IOException {
    List<Row> rows = Row.read(dialect.table());
    List<String> violations = new ArrayList<>();
    for (Key key : Key.values()) {
      boolean differs =
          dialect.carriesKeys() || key.publish || key.subscribe || key == Key.STRANGER;
      for (Target target : Target.values()) {
        List<Row> aimed =
            rows.stream()
                .filter(row -> row.targets().contains(target))
                .filter(row -> CAMPAIGN || !isRoutine(row, key, target, dialect))
                .toList();
        if (differs && key != Key.ADMIN && !aimed.isEmpty()) {
          violations.addAll(violations(dialect, aimed, key, target));
        }
      }
    }
    assertThat(violations).isEmpty();
  }

  /** A permitted change to the largest fixture costs a new one, so only campaigns make it. */
  private static boolean isRoutine(Row row, Key key, Target target, Dialect dialect) {
    return target == Target.TOPIC
        && !(dialect instanceof RedisDialect)
        && !row.onlyReads()
        && row.effects().stream().allMatch(effect -> key.permits(effect, target, dialect))
        && !row.effects().isEmpty();
  }

  /** Sends the rows to one fixture, which is replaced whenever a row has changed it. */
  private List<String> violations(Dialect dialect, List<Row> rows, Key key, Target target)
      throws IOException {
    List<String> violations = new ArrayList<>();
    for (int next = 0; next < rows.size(); ) {
      try (Fixture fixture = Fixture.create(broker(), target, key)) {
        State before = fixture.initialState();
        for (State now = before; now.equals(before) && next < rows.size(); next++) {
          Row row = rows.get(next);
          try (var client = Conversation.begin(broker(), dialect, row, fixture, key).finish()) {
            now = fixture.state();
            for (Effect effect : client.effects(before, now)) {
              if (!key.permits(effect, target, dialect)) {
                violations.add("%n%s %s on %s: %s".formatted(key, effect, target, row));
              }
            }
            fixture.endBackup();
          }
        }
      }
    }
    return violations;
  }

  @ParameterizedTest
  @MethodSource("dialects")
  void aResetLeavesNoRequestHalfDone(Dialect dialect) throws IOException {
    List<Row> rows = Row.read(dialect.table());
    try (var resets = new Resets(broker(), dialect)) {
      assertAll(rows.stream().map(row -> () -> resets.check(row)));
    }
  }

  /**
   * Clients wait in crowds, ask for large messages and never read them, and stop in the middle of a
   * large message, while another client must still be served.
   */
  @ParameterizedTest
  @MethodSource("dialects")
  void stalledClientsDoNotStopTheBroker(Dialect dialect) throws Exception {
    List<Row> rows = Row.read(dialect.table());
    for (Row row : rows.stream().filter(Row::waits).toList()) {
      try (var crowd = new Crowd(broker(), dialect)) {
        crowd.join(row, CLIENTS_THAT_WAIT, 1, 0);
        crowd.assertOthersAreServed();
      }
    }
    try (var crowd = new Crowd(broker(), dialect)) {
      List<Row> reading = rows.stream().filter(Row::receives).toList();
      for (Row row : reading) {
        crowd.fixture(row.targets().getFirst());
      }
      // Together, these stay below the limit for one Redis reply.
      crowd.publishToAll(LARGE.substring(LARGE.length() / 2));
      for (Row row : reading) {
        crowd.join(row, CLIENTS_THAT_DO_NOT_READ, 3, 0);
      }
      crowd.publishToAll(LARGE);
      crowd.assertOthersAreServed();
    }
    Row publishes =
        rows.stream().filter(it -> it.text().contains("${payload}")).findFirst().orElseThrow();
    try (var crowd = new Crowd(broker(), dialect)) {
      crowd.fixture(publishes.targets().getFirst()).set("payload", LARGE);
      crowd.join(publishes, CLIENTS_THAT_STOP_SENDING, 1, 10);
      crowd.assertOthersAreServed();
    }
  }
}
