package io.blipmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.commons.support.ReflectionSupport.invokeMethod;

import io.blipmq.api.BlipMQ;
import io.blipmq.server.BlipServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.conversion.ConversionSupport;

/** Each release's own contract tests pass, unchanged, with today's embedded and remote broker. */
final class ReleasedContractsIT {
  /** The tests mostly wait, and each has a broker of its own. */
  private static final int THREADS = 4;

  private static final Path CURRENT =
      Path.of("../testkit/src/main/java/io/blipmq/testkit/contract");

  private static final Map<String, String> IN_MEMORY =
      Map.of(
          "BLIPMQ_WAL_ENABLED", "false",
          "BLIPMQ_METRICS_ENABLED", "false",
          "BLIPMQ_AUTH_ALLOWED_API_KEYS", "");

  /** Completes a contract, whose only abstract method opens the broker. */
  private static final String SUBCLASS =
      """
      %s
      public class Running%2$s extends %2$s {
        public java.util.function.Supplier<io.blipmq.api.BlipMQ> broker;

        @Override
        protected %3$s open() {
          return %4$s;
        }
      }
      """;

  @TempDir private Path folder;

  /** Otherwise a test that waits would fail on an exception that its neighbor provokes. */
  @BeforeAll
  static void leaveUncaughtExceptionsToTheLog() {
    Awaitility.doNotCatchUncaughtExceptionsByDefault();
  }

  @AfterAll
  static void restoreAwaitility() {
    Awaitility.catchUncaughtExceptionsByDefault();
  }

  @ParameterizedTest
  @MethodSource("io.blipmq.compatibility.Release#all")
  @Timeout(300)
  @Tag("expects:IllegalStateException")
  void passes(Release release) throws Exception {
    Path sources = Archives.unpack(release.file("contracts.zip"), folder.resolve("sources"));
    List<String> contracts = compile(sources);
    Map<String, Callable<Boolean>> tests = new TreeMap<>();
    List<String> failures = new ArrayList<>();
    try (var loader =
            new URLClassLoader(new URL[] {folder.toUri().toURL()}, getClass().getClassLoader());
        ExecutorService threads = Executors.newFixedThreadPool(THREADS)) {
      for (String contract : contracts) {
        Class<?> type = loader.loadClass(contract);
        if (isStillCurrent(sources, type.getSuperclass())) {
          continue;
        }
        for (Method method : methods(type, Testable.class)) {
          for (List<?> arguments : arguments(method)) {
            var test = new Case(type, method, arguments);
            tests.put(test + " embedded", () -> test.run(BlipMQ::open));
            tests.put(test + " remote", () -> runRemote(test));
          }
        }
      }
      var results = threads.invokeAll(tests.values(), 4, TimeUnit.MINUTES).iterator();
      for (String name : tests.keySet()) {
        Future<Boolean> result = results.next();
        try {
          result.get();
        } catch (ExecutionException failed) {
          failures.add(name + ": " + failed.getCause());
        }
      }
    }
    assertThat(contracts).hasSizeGreaterThan(3);
    release.assertKept("contracts.zip", failures);
  }

  /** The build runs today's contracts anyway, so an identical one need not run again. */
  private static boolean isStillCurrent(Path sources, Class<?> contract) throws IOException {
    for (Class<?> type = contract; type != Object.class; type = type.getSuperclass()) {
      String file = type.getSimpleName() + ".java";
      if (!Files.exists(CURRENT.resolve(file))
          || Files.mismatch(CURRENT.resolve(file), sources.resolve(file)) >= 0) {
        return false;
      }
    }
    return true;
  }

  /** Compiles the contracts with a subclass for each, and returns the names of the subclasses. */
  private List<String> compile(Path sources) throws IOException {
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", folder.toString()));
    arguments.addAll(List.of("-cp", System.getProperty("java.class.path")));
    List<String> subclasses = new ArrayList<>();
    try (Stream<Path> files = Files.list(sources)) {
      for (Path file : files.toList()) {
        String name = String.valueOf(file.getFileName()).replace(".java", "");
        arguments.add(file.toString());
        if (name.endsWith("Contract")) {
          String inPackage = Files.readAllLines(file).getFirst();
          // Some contracts of the first release get their broker in a wrapper.
          String source =
              Files.readString(file).contains("abstract Door open()")
                  ? SUBCLASS.formatted(inPackage, name, "Door", "new Door(broker.get())")
                  : SUBCLASS.formatted(inPackage, name, "io.blipmq.api.BlipMQ", "broker.get()");
          arguments.add(
              Files.writeString(sources.resolve("Running" + name + ".java"), source).toString());
          subclasses.add(inPackage.replaceAll("package |;", "") + ".Running" + name);
        }
      }
    }
    var errors = new ByteArrayOutputStream();
    int exitCode =
        ToolProvider.getSystemJavaCompiler()
            .run(null, errors, errors, arguments.toArray(String[]::new));
    assertThat(exitCode).as("%s", errors.toString(StandardCharsets.UTF_8)).isZero();
    return subclasses;
  }

  /** Lists the arguments of each run; the contracts have only these kinds. */
  private static List<List<?>> arguments(Method test) {
    EnumSource constants = test.getAnnotation(EnumSource.class);
    if (constants != null) {
      List<String> names = List.of(constants.names());
      return Stream.of(test.getParameterTypes()[0].getEnumConstants())
          .filter(one -> names.isEmpty() || names.contains(((Enum<?>) one).name()))
          .<List<?>>map(List::of)
          .toList();
    }
    CsvSource rows = test.getAnnotation(CsvSource.class);
    if (rows != null) {
      return Stream.of(rows.value()).<List<?>>map(row -> convert(row.split(","), test)).toList();
    }
    ValueSource source = test.getAnnotation(ValueSource.class);
    if (source == null) {
      return List.of(List.of());
    }
    List<List<?>> all = new ArrayList<>();
    for (boolean value : source.booleans()) {
      all.add(List.of(value));
    }
    IntStream.of(source.ints()).forEach(value -> all.add(List.of(value)));
    Stream.of(source.strings()).forEach(value -> all.add(List.of(value)));
    assertThat(all).as("the arguments of %s", test).isNotEmpty();
    return all;
  }

  private static List<?> convert(String[] row, Method test) {
    return IntStream.range(0, row.length)
        .mapToObj(i -> ConversionSupport.convert(row[i].strip(), test.getParameterTypes()[i], null))
        .toList();
  }

  private boolean runRemote(Case test) throws Exception {
    try (BlipServer server = Broker.start(folder, IN_MEMORY)) {
      return test.run(() -> BlipMQ.connect(Broker.address(server)));
    }
  }

  /** One run of a test method. */
  private record Case(Class<?> type, Method method, List<?> arguments) {
    boolean run(Supplier<BlipMQ> broker) throws ReflectiveOperationException {
      Object contract = type.getConstructor().newInstance();
      type.getField("broker").set(contract, broker);
      try {
        methods(type, BeforeEach.class).forEach(each -> invokeMethod(each, contract));
        invokeMethod(method, contract, arguments.toArray());
      } finally {
        methods(type, AfterEach.class).forEach(each -> invokeMethod(each, contract));
      }
      return true;
    }

    @Override
    public String toString() {
      return type.getSuperclass().getSimpleName() + "." + method.getName() + arguments;
    }
  }

  private static List<Method> methods(Class<?> type, Class<? extends Annotation> annotation) {
    return AnnotationSupport.findAnnotatedMethods(
        type, annotation, HierarchyTraversalMode.TOP_DOWN);
  }
}
