package io.blipmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.server.BlipServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The examples of the last release compile against today's code, and their old classes run on it.
 */
final class ReleasedExamplesIT {
  /** The default of the examples that need a daemon; they take another address as an argument. */
  private static final String DAEMON = "\"blip://localhost:7878\"";

  /** Where an example expects nobody to listen. */
  private static final String NOBODY = "blip://localhost:1";

  @TempDir private Path folder;

  @Test
  void theSourcesCompile() throws IOException {
    Archives.unpack(Release.LAST.file("examples.zip"), folder);
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", folder + "/compiled"));
    arguments.addAll(List.of("-cp", System.getProperty("java.class.path")));
    examples().forEach(example -> arguments.add(source(example).toString()));
    var errors = new ByteArrayOutputStream();
    int exitCode =
        ToolProvider.getSystemJavaCompiler()
            .run(null, errors, errors, arguments.toArray(String[]::new));
    assertThat(exitCode).as("%s", errors.toString(StandardCharsets.UTF_8)).isZero();
  }

  @Test
  void theOldClassesPrintWhatTheyPrinted() throws Exception {
    Archives.unpack(Release.LAST.file("examples.zip"), folder);
    URL[] classes = {folder.resolve("classes").toUri().toURL()};
    Map<String, String> withoutKeys = Map.of("BLIPMQ_AUTH_ALLOWED_API_KEYS", "");
    try (var loader = new URLClassLoader(classes, getClass().getClassLoader());
        BlipServer daemon = Broker.start(folder.resolve("journal"), withoutKeys);
        var nobody = new Socket()) {
      nobody.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      String address = "blip://" + Broker.address(daemon);
      for (String example : examples()) {
        String source = Files.readString(source(example));
        if (source.contains('"' + NOBODY + '"')) {
          replaceNobody(example, "blip://127.0.0.1:" + nobody.getLocalPort());
        }
        if (example.equals("LivePage")) {
          runUntilItPublishes(loader, address);
        } else if (example.equals("EmbeddedWithPort")) {
          runUntilItAcknowledges(loader);
        } else {
          String printed =
              source.contains(DAEMON) ? run(loader, example, address) : run(loader, example);
          assertThat(printed)
              .as(example)
              .isEqualTo(Files.readString(folder.resolve("expected/" + example + ".txt")));
        }
      }
    }
  }

  /** This example never ends by itself. */
  private static void runUntilItPublishes(ClassLoader loader, String address) throws Exception {
    try (BlipMQ client = BlipMQ.connect(address);
        Consumer measurements = client.subscribe("live/#");
        ExecutorService thread = Executors.newSingleThreadExecutor()) {
      var first = measurements.receiveAsync();
      Future<String> page =
          thread.submit(() -> {
            try {
              return run(loader, "LivePage", address, "0");
            } catch (ReflectiveOperationException failed) {
              first.completeExceptionally(failed);
              throw failed;
            }
          });
      try {
        assertThat(first.get().key()).contains("eu-web");
      } finally {
        page.cancel(true);
      }
    }
  }

  /** This example never ends by itself either. */
  private void runUntilItAcknowledges(ClassLoader loader) throws Exception {
    String port = Cluster.freePorts(1).getFirst().toString();
    ConditionFactory patiently = await().atMost(Duration.ofMinutes(1)).ignoreExceptions();
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      Future<String> program =
          thread.submit(() -> run(loader, "EmbeddedWithPort", port, folder + "/embedded"));
      try (BlipMQ client = patiently.until(() -> BlipMQ.connect("127.0.0.1:" + port), _ -> true)) {
        client.topic("sensors/cellar").publish("21.5");
        patiently.until(
            () -> client.topics().describe("sensors/cellar").subscriptions().getFirst().lag() == 0);
      } finally {
        program.cancel(true);
      }
    }
  }

  private static String run(ClassLoader loader, String example, String... arguments)
      throws ReflectiveOperationException {
    boolean isCompact = loader.getResource(example + ".class") != null;
    Class<?> type = loader.loadClass(isCompact ? example : "io.blipmq.examples." + example);
    Constructor<?> constructor = type.getDeclaredConstructor();
    constructor.setAccessible(true);
    Method main =
        Stream.of(type.getDeclaredMethods())
            .filter(method -> method.getName().equals("main"))
            .findAny()
            .orElseThrow();
    main.setAccessible(true);
    PrintStream before = System.out;
    var printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
    try {
      Object[] parameters =
          main.getParameterCount() == 0 ? new Object[0] : new Object[] {arguments};
      main.invoke(constructor.newInstance(), parameters);
    } finally {
      System.setOut(before);
    }
    return printed.toString(StandardCharsets.UTF_8);
  }

  /** Changes that one constant to a port which the test holds, so that surely nobody listens. */
  private void replaceNobody(String example, String address) throws IOException {
    Path file = folder.resolve("classes/io/blipmq/examples/" + example + ".class");
    ClassTransform change =
        ClassTransform.transformingMethodBodies((code, element) -> {
          if (element instanceof ConstantInstruction constant
              && NOBODY.equals(constant.constantValue())) {
            code.loadConstant(address);
          } else {
            code.with(element);
          }
        });
    ClassFile files = ClassFile.of();
    Files.write(file, files.transformClass(files.parse(file), change));
  }

  private List<String> examples() throws IOException {
    try (Stream<Path> files = Files.list(folder.resolve("sources"))) {
      List<String> examples =
          files
              .map(file -> String.valueOf(file.getFileName()).replace(".java", ""))
              .filter(name -> !name.equals("package-info"))
              .sorted()
              .toList();
      assertThat(examples).contains("QuickStart");
      return examples;
    }
  }

  private Path source(String example) {
    return folder.resolve("sources/" + example + ".java");
  }
}
