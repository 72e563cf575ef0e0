package io.blipmq.ratis;

import java.lang.Thread.UncaughtExceptionHandler;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.ReflectionUtils;

/** What Ratis takes from the process when it is loaded, and does to it. */
final class Surroundings {
  /**
   * The gRPC inside Ratis writes to the JDK's log, which would be standard error. Held, or it is
   * forgotten.
   */
  private static final Logger GRPC = Logger.getLogger("org.apache.ratis.thirdparty.io.grpc");

  static {
    GRPC.setLevel(Level.OFF);
    // It looks for its own classes with the class loader of the thread that comes first.
    Thread thread = Thread.currentThread();
    ClassLoader loader = thread.getContextClassLoader();
    thread.setContextClassLoader(Surroundings.class.getClassLoader());
    // It ends the process when any thread fails, also one that has nothing to do with it.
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

  /** Comes before anything else of Ratis. */
  static void prepare() {}
}
