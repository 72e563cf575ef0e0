package io.blipmq.testkit.output;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/**
 * Fails a test during which an error was logged or an exception was not caught, unless the test or
 * its class declares it: {@code @Tag("expects:journal_failed")}. A tag needs no dependency, so
 * every module can use it. Tests in one JVM must not overlap.
 *
 * <p>Another thread may log an error just after the test that provoked it has ended, so a
 * declaration also holds for the next test. A broker that a class shares is checked when the class
 * ends, against the declarations of all its tests.
 */
final class UndeclaredErrors {
  private static final String TAG = "expects:";

  final LoggedErrors out = new LoggedErrors();
  final LoggedErrors err = new LoggedErrors();
  private final LoggedErrors jdkLog = new LoggedErrors();
  private final Set<String> tagsOfClass = new HashSet<>();
  private Set<String> previousTags = Set.of();

  /** Makes errors visible that would otherwise not reach the standard streams. */
  void install() {
    System.setProperty("blipmq.printErrors", "true");
    // Netty uses the JDK's log if SLF4J has no backend.
    Logger.getLogger("").addHandler(new JdkHandler());
  }

  /** Prints a trace in one piece, so that another thread's output cannot split its first line. */
  static void printUncaught(Thread thread, Throwable thrown) {
    System.err.print("Exception in thread \"" + thread.getName() + "\" " + trace(thrown));
  }

  private static String trace(Throwable thrown) {
    var text = new StringWriter();
    try {
      thrown.printStackTrace(new PrintWriter(text));
      return text.toString();
    } catch (RuntimeException | Error unprintable) {
      return thrown.getClass().getName() + "\n";
    }
  }

  synchronized Optional<AssertionError> afterTest(Set<String> tags) {
    tagsOfClass.addAll(tags);
    return check(tags);
  }

  synchronized Optional<AssertionError> afterClass(Set<String> tags, boolean nested) {
    tagsOfClass.addAll(tags);
    Set<String> last = previousTags;
    Optional<AssertionError> failure = check(tagsOfClass);
    previousTags = last;
    if (!nested) {
      tagsOfClass.clear();
    }
    return failure;
  }

  private Optional<AssertionError> check(Set<String> tags) {
    Map<String, String> errors = new LinkedHashMap<>();
    List.of(out, err, jdkLog).forEach(stream -> errors.putAll(stream.drain()));
    errors
        .keySet()
        .removeIf(name -> tags.contains(TAG + name) || previousTags.contains(TAG + name));
    previousTags = Set.copyOf(tags);
    if (errors.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new AssertionError(
            "undeclared errors %s; if the test provokes one on purpose, add @Tag(\"%sNAME\")\n%s"
                .formatted(errors.keySet(), TAG, String.join("\n", errors.values()))));
  }

  private final class JdkHandler extends Handler {
    @Override
    public void publish(LogRecord entry) {
      Throwable thrown = entry.getThrown();
      String message = new SimpleFormatter().formatMessage(entry);
      String text =
          entry.getLevel() + ": " + message + "\n" + (thrown == null ? "" : trace(thrown));
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      jdkLog.add(bytes, 0, bytes.length);
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
