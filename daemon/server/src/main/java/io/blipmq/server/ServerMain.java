package io.blipmq.server;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.LogFormat;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.config.UserList;
import io.blipmq.server.log.LogSetup;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The daemon's entry point: loads the configuration, runs the server, and returns an exit code. */
public final class ServerMain {
  /** The daemon shut down cleanly. */
  public static final int OK = 0;

  /** The daemon could not start, for example because of its port, journal or permissions. */
  public static final int FAILED = 1;

  /** The configuration is wrong. */
  public static final int USAGE = 2;

  /** An essential thread has failed. The JVM exits with the same code if the heap is full. */
  private static final int BROKEN = 3;

  /** The variables that may name the configuration file; the first that is set wins. */
  private static final List<String> CONFIG = List.of("BLIPMQ_CONFIG", "CONFIG");

  private static final String DISABLED_EXTENSIONS = "jdk.tls.server.disableExtensions";

  private ServerMain() {}

  /**
   * Runs the daemon until a signal ends it. Start-up errors go to standard error.
   *
   * @param configFile a TOML or YAML file; without one, the variable {@code BLIPMQ_CONFIG} or
   *     {@code CONFIG} may name it
   * @param environment the process's variables
   * @param options values that override both, by key path, such as {@code server.port}
   * @return the exit code
   */
  public static int run(
      Optional<Path> configFile, Map<String, String> environment, Map<String, String> options) {
    Optional<ServerConfig> config = load(configFile, environment, options, System.err);
    return config.map(loaded -> serve(loaded, System.err)).orElse(USAGE);
  }

  /**
   * Checks the configuration and what it refers to, and starts nothing. Problems go to standard
   * error, and a confirmation to standard output.
   *
   * @return the exit code
   */
  public static int check(
      Optional<Path> configFile, Map<String, String> environment, Map<String, String> options) {
    Optional<ServerConfig> config = load(configFile, environment, options, System.err);
    if (config.isEmpty()) {
      return USAGE;
    }
    try {
      Stream.concat(config.get().warnings().stream(), StartCheck.run(config.get()).stream())
          .forEach(warning -> System.err.println("blipmq: warning: " + warning));
    } catch (StartFailedException e) {
      System.err.println("blipmq: " + e.getMessage());
      return FAILED;
    }
    System.out.println("the configuration is valid");
    return OK;
  }

  static Optional<ServerConfig> load(
      Optional<Path> configFile,
      Map<String, String> environment,
      Map<String, String> options,
      PrintStream err) {
    try {
      Optional<Path> file = configFile.or(() -> named(environment));
      if (file.isEmpty()) {
        unreadFile(Path.of("")).ifPresent(warning -> err.println("blipmq: warning: " + warning));
      }
      return Optional.of(ServerConfig.load(file, environment, options));
    } catch (ConfigException e) {
      e.problems().forEach(problem -> err.println("blipmq: " + problem));
    } catch (InvalidPathException e) {
      err.println("blipmq: environment CONFIG: not a path; give the path of a TOML or YAML file");
    }
    return Optional.empty();
  }

  /** Returns a warning if a folder has a file that looks as if it were the configuration. */
  static Optional<String> unreadFile(Path folder) {
    return Stream.of("blipmq.toml", "blipmq.yaml", "blipmq.yml")
        .filter(name -> Files.isRegularFile(folder.resolve(name)))
        .findFirst()
        .map(name ->
            name + " in this folder is not loaded automatically; to use it, add --config " + name);
  }

  private static Optional<Path> named(Map<String, String> environment) {
    return CONFIG.stream()
        .map(name -> environment.getOrDefault(name, ""))
        .filter(file -> !file.isEmpty())
        .findFirst()
        .map(Path::of);
  }

  private static int serve(ServerConfig config, PrintStream err) {
    ignoreUnusedServerNames(config);
    // The log has only warnings so far, so the warm-up's connection does not appear in it.
    warmUp();
    LongSupplier droppedLines =
        LogSetup.daemon(config.log().level().name(), config.log().format() == LogFormat.JSON);
    config.warnings().forEach(each -> logger().warn("event=config_warning reason=\"{}\"", each));
    Thread.setDefaultUncaughtExceptionHandler(Supervisor::uncaught);
    Runnable unwatch = Supervisor.watch(ServerMain::exitIfEssential);
    StopSignals signals = new StopSignals();
    try (BlipServer server = start(config, signals)) {
      server.reportDroppedLogLines(droppedLines);
      warnIfFilesCannotReload(config, signals);
      String signal = signals.await(server::reload);
      logger().info("event=signal name={} port={}", signal, server.port());
      return OK;
    } catch (StartFailedException e) {
      err.println("blipmq: " + e.getMessage());
      return FAILED;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return FAILED;
    } finally {
      unwatch.run();
    }
  }

  /** Exits without a graceful shutdown, which would wait for the thread that has failed. */
  @SuppressWarnings("SystemExitOutsideMain") // this is the daemon's main class
  private static void exitIfEssential(Supervisor.Failure failure) {
    if (failure.essential()) {
      System.exit(BROKEN);
    }
  }

  /**
   * Admits server names that the JDK refuses, such as {@code mqtt_broker}. With one certificate,
   * the name selects nothing, and a reload cannot add another. The JDK reads the property once for
   * the whole process, so only the daemon sets it, before any use of TLS.
   */
  private static void ignoreUnusedServerNames(ServerConfig config) {
    if (config.gateway().tls().filter(tls -> tls.certificates().size() == 1).isPresent()
        && System.getProperty(DISABLED_EXTENSIONS) == null) {
      System.setProperty(DISABLED_EXTENSIONS, "server_name");
    }
  }

  private static void warnIfFilesCannotReload(ServerConfig config, StopSignals signals) {
    UserList.Sources files = config.users().sources();
    if (signals.ignoresReloads()
        && (files.passwordFile().isPresent() || files.aclFile().isPresent())) {
      logger()
          .warn(
              "event=config_warning reason=\"{}\"",
              "SIGHUP is ignored, as under nohup, so changes to the password and ACL files need a"
                  + " restart; to reload them, start the broker with setsid or as a service"
                  + " instead");
    }
  }

  private static void warmUp() {
    try {
      WarmUp.run();
    } catch (IOException e) {
      // A sandbox may forbid the loopback. The first messages are then slower, and nothing else.
      logger().debug("event=warm_up_failed", e);
    }
  }

  private static BlipServer start(ServerConfig config, StopSignals signals)
      throws StartFailedException {
    if (config.cluster().isPresent()) {
      ClusterLibraries.load();
    }
    return BlipServer.start(config, signals::listen);
  }

  /** Not a constant, because no logger may be created before the daemon has set up logging. */
  private static Logger logger() {
    return LoggerFactory.getLogger(ServerMain.class);
  }
}
