package io.blipmq.compatibility;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.ServerConfig;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/**
 * The {@code blipmq} command in this process, which saves the start of a JVM for each run. It is
 * put together by reflection, because its parts are private and differ between releases.
 */
final class Commands {
  private static final String PACKAGE = "io.blipmq.cli.";

  private Commands() {}

  record Result(int exitCode, String out, String err) {}

  /** Runs a command; {@code start} only checks its configuration. */
  static Result run(List<String> arguments, String input, Map<String, String> environment)
      throws ReflectiveOperationException {
    var in = new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8));
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    CommandLine command = commandLine(in, out, err, environment, arguments);
    // A subscriber whose message never comes ends like one that somebody interrupts.
    Thread thread = Thread.currentThread();
    var overdue = new CompletableFuture<Boolean>().completeOnTimeout(true, 40, TimeUnit.SECONDS);
    var _ = overdue.thenRun(thread::interrupt);
    try {
      int exitCode = command.execute(arguments.toArray(String[]::new));
      if (overdue.isDone()) {
        throw new IllegalStateException("does not end: blipmq " + String.join(" ", arguments));
      }
      return new Result(
          exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    } finally {
      overdue.cancel(false);
    }
  }

  /** Describes every command with its options and arguments, hidden ones included. */
  static List<Facts> describe() throws ReflectiveOperationException {
    OutputStream none = OutputStream.nullOutputStream();
    List<Facts> all = new ArrayList<>();
    CommandLine whole = commandLine(InputStream.nullInputStream(), none, none, Map.of(), List.of());
    describe("blipmq", whole, all);
    return all;
  }

  private static void describe(String name, CommandLine command, List<Facts> all) {
    CommandSpec spec = command.getCommandSpec();
    Set<String> facts = new TreeSet<>();
    for (var option : spec.options()) {
      Stream.of(option.names()).forEach(flag -> facts.add(flag + " " + values(option)));
    }
    for (var argument : spec.positionalParameters()) {
      facts.add("argument " + argument.index().min());
    }
    all.add(new Facts(name, facts));
    new TreeMap<>(command.getSubcommands())
        .forEach((word, below) -> describe(name + " " + word, below, all));
  }

  private static String values(ArgSpec option) {
    return option.arity().min() == 0 ? "alone" : "with a value";
  }

  private static CommandLine commandLine(
      InputStream in,
      OutputStream out,
      OutputStream err,
      Map<String, String> environment,
      List<String> arguments)
      throws ReflectiveOperationException {
    UnaryOperator<@Nullable String> variables = name -> name == null ? null : environment.get(name);
    Object interruption = method("Interruption", "byHand").invoke(null, Thread.currentThread());
    Map<Class<?>, Object> parts =
        Map.of(
            InputStream.class,
            in,
            OutputStream.class,
            out,
            PrintStream.class,
            new PrintStream(err, true, StandardCharsets.UTF_8),
            boolean.class,
            false,
            UnaryOperator.class,
            variables,
            interruption.getClass(),
            interruption);
    Constructor<?> shell = part("Shell").getDeclaredConstructors()[0];
    shell.setAccessible(true);
    Class<?> daemon = part("Daemon");
    Function<ConnectOptions, BlipMQ> connector = BlipMQ::connect;
    Object[] values = {
      shell.newInstance(Stream.of(shell.getParameterTypes()).map(parts::get).toArray()),
      connector,
      Proxy.newProxyInstance(
          daemon.getClassLoader(), new Class<?>[] {daemon}, (_, _, given) -> check(given)),
      arguments.toArray(String[]::new)
    };
    // Earlier releases do not take the arguments.
    Method of = method("CommandLines", "of");
    return (CommandLine) of.invoke(null, Arrays.copyOf(values, of.getParameterCount()));
  }

  @SuppressWarnings(
      "unchecked") // the parameters of Daemon.run: a file, and in later releases a map
  private static int check(Object[] given) {
    try {
      ServerConfig.load(
          (Optional<Path>) given[0],
          Map.of(),
          given[1] instanceof Map<?, ?> options ? (Map<String, String>) options : Map.of());
      return 0;
    } catch (ConfigException refused) {
      return 2;
    }
  }

  /** Earlier releases have all of the command's classes in one package. */
  private static Class<?> part(String name) throws ClassNotFoundException {
    try {
      return Class.forName(PACKAGE + "shell." + name);
    } catch (ClassNotFoundException elsewhere) {
      return Class.forName(PACKAGE + name);
    }
  }

  private static Method method(String type, String name) throws ReflectiveOperationException {
    Method method =
        Stream.of(part(type).getDeclaredMethods())
            .filter(each -> each.getName().equals(name) && !Modifier.isPrivate(each.getModifiers()))
            .findFirst()
            .orElseThrow(() -> new NoSuchMethodException(type + "." + name));
    method.setAccessible(true);
    return method;
  }
}
