package io.blipmq.cli.shell;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

/**
 * A request to stop the running command. Any thread may raise it. The command's thread is then
 * interrupted, and {@link #requested()} stays true.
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

  /** Creates an interruption that signals raise after {@link #listen()} has been called. */
  public static Interruption bySignals(Thread target, Runnable onCtrlC) {
    return new Interruption(target, true, onCtrlC);
  }

  /** Creates an interruption that only {@link #raise} raises. */
  public static Interruption byHand(Thread target) {
    return new Interruption(target, false, () -> {});
  }

  /**
   * Handles SIGINT and SIGTERM instead of the JVM, which would exit in the middle of a line. If the
   * platform does not allow that, the JVM's handlers stay.
   */
  public void listen() {
    if (bySignals) {
      listen("INT", SIGINT);
      listen("TERM", SIGTERM);
    }
  }

  /** Also requests a stop when the reader of standard output exits. */
  public void listenToReader() {
    if (bySignals) {
      ReaderWatch.start(this);
    }
  }

  /** Returns whether the command should stop. */
  public boolean requested() {
    return signal != 0;
  }

  /** Returns whether the stop was requested because the reader of standard output has exited. */
  public boolean withoutReader() {
    return signal == SIGPIPE;
  }

  /** Returns the exit code that a shell expects for the signal. */
  public int exitCode() {
    return ExitCode.SIGNAL_BASE + signal;
  }

  /** Interrupts the command on the first call, and halts the process on the second. */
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

  /**
   * Uses reflection, because javac's warning about {@code sun.misc.Signal} cannot be suppressed.
   */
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
