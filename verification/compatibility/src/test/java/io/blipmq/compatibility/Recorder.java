package io.blipmq.compatibility;

import io.blipmq.server.BlipServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/** Records the release that is on the class path. add-release.sh runs it. */
final class Recorder {
  /** Only what holds in all runs of a session is recorded. */
  private static final int RUNS = 3;

  /** The status of a step that succeeded; a Redis reply begins with its type. */
  private static final String SUCCESS = "(exit 0|status 2|return code 0|[+:\"\\[]).*";

  private final Path tree;
  private final Path output;
  private final Path work;

  private Recorder(Path tree, Path output, Path work) {
    this.tree = tree;
    this.output = output;
    this.work = work;
  }

  /** Takes the built source tree of the release, a folder for the result, and one for scratch. */
  public static void main(String... folders) throws Exception {
    new Recorder(Path.of(folders[0]), Path.of(folders[1]), Path.of(folders[2])).record();
  }

  private void record() throws Exception {
    Facts.write(output.resolve("meters.txt"), Meters.describe());
    Facts.write(output.resolve("commands.txt"), Commands.describe());
    String page = Files.readString(tree.resolve("docs/configuration.md"));
    Facts.write(
        output.resolve("configuration.txt"),
        Configuration.describe(page, scenario("configuration.txt"), scratch()));
    try (BlipServer server = Broker.start(scratch(), Map.of())) {
      Facts.write(output.resolve("frames.txt"), Frames.record(server.port()));
    }
    recordExamples();
    List<Facts> steps = new ArrayList<>(recordSteps("session.txt", () -> Session.start(scratch())));
    recordSteps("redis.txt", () -> Session.start(scratch()));
    recordReadBack(recordBackup(), recordCompactedJournal());
    var bridged = new BridgedBrokers(scratch());
    bridged.record();
    Archives.pack(bridged.folder(), output.resolve(BridgedBrokers.ARCHIVE));
    Tasks.record(tree, scratch(), output.resolve(Tasks.ARCHIVE));
    steps.addAll(recordCluster());
    try (Session session = Session.start(scratch())) {
      var openApi = new OpenApi(session);
      Facts.write(output.resolve("responses.txt"), openApi.responses());
      List<String> unused = openApi.unused(steps.stream().map(Facts::subject).toList());
      if (!unused.isEmpty()) {
        throw new IllegalStateException("add steps to scenario/session.txt for " + unused);
      }
    }
  }

  private void recordExamples() throws IOException {
    Path folder = scratch();
    Map<String, String> parts =
        Map.of(
            "sources", "src/main/java",
            "expected", "src/test/resources/io/blipmq/examples",
            "classes", "target/classes");
    for (var part : parts.entrySet()) {
      Archives.copy(tree.resolve("examples/" + part.getValue()), folder.resolve(part.getKey()));
    }
    Archives.pack(folder, output.resolve("examples.zip"));
  }

  private List<Facts> recordSteps(String file, Callable<Session> sessions) throws Exception {
    List<Facts> steps;
    try (Session session = sessions.call()) {
      steps = understood(session, scenario(file));
    }
    for (int run = 1; run < RUNS; run++) {
      try (Session session = sessions.call()) {
        keepWhatHoldsAgain(session, steps);
      }
    }
    Facts.write(output.resolve(file), steps);
    return steps;
  }

  private Path recordBackup() throws Exception {
    Path folder = scratch();
    try (var session = new Session(Broker.start(folder.resolve("journal"), Map.of()), folder)) {
      store(session);
      require(session, "blipmq backup ${workFolder}/backup");
    }
    Path archive = output.resolve("backup.zip");
    Archives.pack(folder.resolve("backup"), archive);
    return archive;
  }

  /** Stores the same data, and fills the journal until checkpoints and a compacted copy hold it. */
  private Path recordCompactedJournal() throws Exception {
    Path folder = scratch();
    Path journal = folder.resolve("journal");
    Map<String, String> small = Map.of("BLIPMQ_WAL_MAX_BYTES", String.valueOf(16 << 20));
    try (var session = new Session(Broker.start(journal, small), folder)) {
      store(session);
      require(session, "blipmq topics create filler --retain-messages 1");
      require(session, "blipmq topics create pinned --retain-messages 1000");
      for (int count = 0; !isCompacted(journal.resolve("00000000000000000001.wal")); count++) {
        if (count == 1_000) {
          throw new IllegalStateException("the first segment is not compacted");
        }
        require(session, "POST /api/v1/topics/filler/messages " + "x".repeat(200_000));
        require(session, "POST /api/v1/topics/pinned/messages needed");
      }
    }
    Files.deleteIfExists(journal.resolve("reserve"));
    Archives.pack(journal, output.resolve("compacted.zip"));
    return journal;
  }

  /** Keeps what holds for both, since a bookmark gets a gap only after a restore. */
  private void recordReadBack(Path backup, Path journal) throws Exception {
    String file = "read-back.txt";
    List<Facts> steps = recordSteps(file, () -> Session.restore(backup, scratch()));
    try (var session = new Session(Broker.start(journal, Map.of()), scratch())) {
      keepWhatHoldsAgain(session, steps);
    }
    Facts.write(output.resolve(file), steps);
  }

  /**
   * A compacted segment has the version 2 after its magic; see docs/internals/journal-format.md.
   */
  private static boolean isCompacted(Path segment) throws IOException {
    return Files.readAllBytes(segment)[Long.BYTES] == 2;
  }

  private List<Facts> recordCluster() throws Exception {
    Path folder = scratch();
    Path archive = output.resolve("cluster.zip");
    try (Cluster cluster = Cluster.start(folder)) {
      store(cluster.leader());
    }
    Archives.pack(folder, archive);
    List<Facts> steps;
    try (Cluster cluster = Cluster.start(Archives.unpack(archive, scratch()))) {
      steps = understood(cluster.leader(), scenario("cluster.txt"));
    }
    for (int run = 1; run < RUNS; run++) {
      try (Cluster cluster = Cluster.start(Archives.unpack(archive, scratch()))) {
        keepWhatHoldsAgain(cluster.leader(), steps);
      }
    }
    Facts.write(output.resolve("cluster.txt"), steps);
    return steps;
  }

  private static void store(Session session) throws Exception {
    session.set("lastingToken", LastingToken.issue(session, "orders"));
    for (Facts step : scenario("stored-data.txt")) {
      require(session, step.subject());
    }
  }

  private static void require(Session session, String step) throws Exception {
    Answer answer = session.run(step);
    if (answer.facts().stream().noneMatch(it -> it.matches(SUCCESS))) {
      throw new IllegalStateException(step + " failed: " + answer.text());
    }
  }

  private static List<Facts> understood(Session session, List<Facts> scenario) throws Exception {
    List<Facts> steps = new ArrayList<>();
    for (Facts step : scenario) {
      Answer answer = session.run(step.subject());
      if (answer.understood()) {
        steps.add(new Facts(step.subject(), answer.facts()));
      } else {
        System.out.printf("Not in this release: %s%n  %s%n", step.subject(), answer.text().strip());
      }
    }
    return steps;
  }

  private static void keepWhatHoldsAgain(Session session, List<Facts> steps) throws Exception {
    for (Facts step : steps) {
      step.lines().retainAll(session.run(step.subject()).facts());
      if (step.lines().isEmpty()) {
        throw new IllegalStateException("the outcome varies: " + step.subject());
      }
    }
  }

  private static List<Facts> scenario(String name) throws IOException {
    return Facts.read(Path.of("scenario", name));
  }

  private Path scratch() throws IOException {
    return Files.createTempDirectory(work, "run");
  }
}
