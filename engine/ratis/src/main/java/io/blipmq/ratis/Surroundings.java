package io.blipmq.ratis;

import java.lang.Thread.UncaughtExceptionHandler;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.ReflectionUtils;

/** Shields the process from the global side effects of loading Ratis. */
final class Surroundings {
  /**
   * The logger of the gRPC inside Ratis, which would write to standard error. The JDK forgets a
   * logger's level unless it is referenced.
   */
  private static final Logger GRPC = Logger.getLogger("org.apache.ratis.thirdparty.io.grpc");

  static {
    GRPC.setLevel(Level.OFF);
    // Ratis loads its classes with the context class loader of the first thread that uses it.
    Thread thread = Thread.currentThread();
    ClassLoader loader = thread.getContextClassLoader();
    thread.setContextClassLoader(Surroundings.class.getClassLoader());
    // Ratis installs a handler that ends the process when any thread fails, even an unrelated one.
    UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
    try {
      ReflectionUtils.getClassByName(ExitUtils.class.getName());
      ExitUtils.disableSystemExit();
      NameResolverRegistry.getDefaultRegistry().register(new NodeNames());
    } catch (ClassNotFoundException e) {
      throw new ExceptionInInitializerError(e);
    } finally {
      thread.setContextClassLoader(loader);
      Thread.setDefaultUncaughtExceptionHandler(handler);
    }
  }

  private Surroundings() {}

  /** Runs the static initializer. Call it before any other use of Ratis. */
  static void prepare() {}
}
