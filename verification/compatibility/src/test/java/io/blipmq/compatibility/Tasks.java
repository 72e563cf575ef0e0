package io.blipmq.compatibility;

import io.blipmq.server.BlipServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The records that the Python package keeps in a broker for a framework. Each has an application in
 * scenario/, which stores tasks with a release's package and continues them with today's.
 */
enum Tasks {
  CELERY("celery_tasks.py", "celery"),
  DJANGO("django_tasks.py", "django.tasks");

  /** Holds the journal, the applications, and the ids that they have saved. */
  static final String ARCHIVE = "tasks.zip";

  /** Results are history, which must not expire as the recording ages. */
  private static final Map<String, String> AGELESS = Map.of("BLIPMQ_WAL_HISTORY_AGE_MS", "0");

  private final String application;
  private final String module;

  Tasks(String application, String module) {
    this.application = application;
    this.module = module;
  }

  static void record(Path tree, Path folder, Path archive) throws Exception {
    for (Tasks tasks : values()) {
      Files.copy(Path.of("scenario", tasks.application), folder.resolve(tasks.application));
      tasks.run("store", tree, folder);
    }
    Archives.pack(folder, archive);
  }

  /** Continues the tasks of an unpacked archive. */
  void check(Path folder) throws Exception {
    run("check", Path.of("../.."), folder);
  }

  /** Returns an interpreter that has the framework. */
  Optional<String> python() {
    return Stream.of("celery-python", "web-python", "python3").filter(this::hasModule).findFirst();
  }

  private boolean hasModule(String python) {
    try {
      Process process = new ProcessBuilder(python, "-c", "import " + module).start();
      return process.onExit().join().exitValue() == 0;
    } catch (IOException missing) {
      return false;
    }
  }

  private void run(String action, Path tree, Path folder) throws Exception {
    Path output = folder.resolve("output");
    String python =
        python().orElseThrow(() -> new IllegalStateException("no Python has " + module));
    try (BlipServer server = Broker.start(folder.resolve("journal"), AGELESS)) {
      var builder =
          new ProcessBuilder(python, "-B", application, action)
              .directory(folder.toFile())
              .redirectErrorStream(true)
              .redirectOutput(output.toFile());
      builder.environment().put("BLIPMQ_ADDR", Broker.address(server));
      builder.environment().put("BLIPMQ_API_KEY", Broker.API_KEY);
      builder.environment().put("PYTHONDONTWRITEBYTECODE", "1");
      builder
          .environment()
          .put("PYTHONPATH", tree.resolve("clients/python/src").toRealPath().toString());
      Process process = builder.start();
      try {
        if (process.waitFor() != 0) {
          throw new AssertionError(application + " failed:\n" + Files.readString(output));
        }
      } finally {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
      }
    }
    Files.delete(output);
  }
}
