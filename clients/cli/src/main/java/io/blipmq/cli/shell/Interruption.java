package io.blipmq.cli.shell;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

/**
 * A wish from outside that the running command come to its end. Raised by any thread, seen by the
 * thread that runs the command: it is interrupted, and {@link #requested()} stays true.
 */
public final class Interruption {
  private static final int SIGINT = 2;
  private static final int SIGTERM = 15;

  /** The reader of standard output is gone. */
  public static final int SIGPIPE = 13;

  private final Thread target;
  private final boolean bySignals;
  private final Runnable onCtrlC;
  private volatile int signal;
  private boolean closing;

  private Interruption(Thread target, boolean bySignals, Runnable onCtrlC) {
    this.target = target;
    this.bySignals = bySignals;
    this.onCtrlC = onCtrlC;
  }

  /** One that signals raise, once {@link #listen()} was called. */
  public static Interruption bySignals(Thread target, Runnable onCtrlC) {
    return new Interruption(target, true, onCtrlC);
  }

  /** One that only {@link #raise} raises. */
  public static Interruption byHand(Thread target) {
    return new Interruption(target, false, () -> {});
  }

  /**
   * Takes SIGINT and SIGTERM over from the JVM, which would end the process in the middle of a
   * line. Where the platform does not let it, they keep doing that.
   */
  public void listen() {
    if (bySignals) {
      listen("INT", SIGINT);
      listen("TERM", SIGTERM);
    }
  }

  /** Asks for the end also when the reader of standard output is gone. */
  public void listenToReader() {
    if (bySignals) {
      ReaderWatch.start(this);
    }
  }

  /** Whether the command should come to its end. */
  public boolean requested() {
    return signal != 0;
  }

  /** Whether it was asked for because nobody reads standard output any more. */
  public boolean withoutReader() {
    return signal == SIGPIPE;
  }

  /** What a shell expects of a process that a signal ended. */
  public int exitCode() {
    return ExitCode.SIGNAL_BASE + signal;
  }

  /** The first time interrupts the command, the second time ends the process. */
  public synchronized void raise(int number) {
    if (number == SIGINT) {
      onCtrlC.run();
    }
    // Ctrl+C ends the reader of a pipe too, in either order; that is not a second request.
    if (signal == SIGPIPE || (signal != 0 && number == SIGPIPE)) {
      signal = signal == SIGPIPE ? number : signal;
      return;
    }
    if (signal != 0) {
      Runtime.getRuntime().halt(ExitCode.SIGNAL_BASE + number);
    }
    signal = number;
    if (!closing) {
      target.interrupt();
    }
  }

  /** Lets the command's thread close its connection undisturbed. A second signal still ends it. */
  public synchronized void beginClosing() {
    closing = true;
    var _ = Thread.interrupted();
  }

  /** By reflection: javac warns of {@code sun.misc.Signal} in a way that cannot be silenced. */
  private void listen(String name, int number) {
    try {
      Class<?> signalType = Class.forName("sun.misc.Signal");
      Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
      InvocationHandler onSignal =
          (proxy, method, arguments) -> {
            if (method.getName().equals("handle")) {
              raise(number);
            }
            return null;
          };
      Object handler =
          Proxy.newProxyInstance(
              Interruption.class.getClassLoader(), new Class<?>[] {handlerType}, onSignal);
      Object signalObject = signalType.getConstructor(String.class).newInstance(name);
      signalType.getMethod("handle", signalType, handlerType).invoke(null, signalObject, handler);
    } catch (ReflectiveOperationException | IllegalArgumentException e) {
      // No such signal here, or the JVM runs with -Xrs: the default action stays.
    }
  }
}
