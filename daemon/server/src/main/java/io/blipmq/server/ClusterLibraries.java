package io.blipmq.server;

import io.blipmq.cluster.ReplicatorProvider;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;

/**
 * Loads the consensus libraries. They are as large as all others together, so they are not on the
 * daemon's class path but in a folder beside it, from which only a node of a cluster loads them.
 *
 * <p>So all brokers have the same class path and one start-up cache fits them all; the JVM would
 * check every further jar at each start. The launcher cannot add them without reading the
 * configuration, and a separate archive would be a second download. The price is that a node loads
 * these classes without a cache, until the JVM caches the classes of other loaders.
 */
final class ClusterLibraries {
  private ClusterLibraries() {}

  /**
   * Sets the context class loader so that this thread, and the threads that it starts, find a
   * {@link ReplicatorProvider} with {@link ServiceLoader}.
   *
   * @throws StartFailedException if this distribution has none
   */
  static void load() throws StartFailedException {
    if (ServiceLoader.load(ReplicatorProvider.class).findFirst().isEmpty()) {
      loadFrom(folder());
    }
  }

  static void loadFrom(Path folder) throws StartFailedException {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    // Never closed: classes are loaded from it for as long as the process lives.
    thread.setContextClassLoader(new URLClassLoader("cluster", jars(folder), before));
    if (ServiceLoader.load(ReplicatorProvider.class).findFirst().isEmpty()) {
      thread.setContextClassLoader(before);
      throw new StartFailedException(
          "the cluster libraries are missing from "
              + folder
              + "; reinstall BlipMQ, or remove cluster.node from the configuration");
    }
  }

  private static URL[] jars(Path folder) throws StartFailedException {
    List<URL> jars = new ArrayList<>();
    if (Files.isDirectory(folder)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*.jar")) {
        for (Path file : files) {
          jars.add(file.toUri().toURL());
        }
      } catch (IOException e) {
        throw new StartFailedException("cannot read the cluster libraries: " + e, e);
      }
    }
    return jars.toArray(URL[]::new);
  }

  /** Returns the libraries' folder, beside lib; this class is in lib/blipmq-server.jar. */
  private static Path folder() {
    try {
      Path own =
          Path.of(
              ClusterLibraries.class.getProtectionDomain().getCodeSource().getLocation().toURI());
      return own.resolveSibling("../cluster").normalize();
    } catch (URISyntaxException e) {
      throw new IllegalStateException(e);
    }
  }
}
