package io.blipmq.server;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for SIGINT or SIGTERM, and treats SIGHUP as a request to reload. The first stop signal
 * requests a graceful shutdown; the second halts the process with the exit code that a shell
 * expects. The JVM calls {@link #raise} on its own thread.
 */
final class StopSignals {
  private static final Logger LOG = LoggerFactory.getLogger(StopSignals.class);
  private static final Map<String, Integer> NUMBERS = Map.of("HUP", 1, "INT", 2, "TERM", 15);
  private static final int SIGNAL_BASE = 128;

  private final Semaphore raised = new Semaphore(0);
  private final AtomicReference<String> first = new AtomicReference<>("");
  private volatile boolean ignoresReloads;

  /** Installs the handlers. Until then, the first signal ends the process. */
  void listen() {
    NUMBERS.keySet().forEach(this::take);
  }

  /** Returns whether {@link #listen} found SIGHUP ignored, which the JVM then leaves as it is. */
  boolean ignoresReloads() {
    return ignoresReloads;
  }

  /** Waits for the first signal to stop and returns its name. Runs a reload for each SIGHUP. */
  String await(Runnable reload) throws InterruptedException {
    raised.acquire();
    while (first.get().isEmpty()) {
      reload.run();
      raised.acquire();
    }
    return "SIG" + first.get();
  }

  /** Handles a signal, named without the prefix SIG. */
  void raise(String name) {
    if (name.equals("HUP") || first.compareAndSet("", name)) {
      raised.release();
    } else {
      Runtime.getRuntime().halt(SIGNAL_BASE + NUMBERS.getOrDefault(name, 0));
    }
  }

  /**
   * Uses reflection, because javac's warning about {@code sun.misc.Signal} cannot be suppressed.
   */
  private void take(String name) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      InvocationHandler onSignal =
          (proxy, method, arguments) -> {
            if (method.getName().equals("handle")) {
              raise(name);
            }
            return null;
          };
      Object proxy =
          Proxy.newProxyInstance(handler.getClassLoader(), new Class<?>[] {handler}, onSignal);
      Object previous =
          signal
              .getMethod("handle", signal, handler)
              .invoke(null, signal.getConstructor(String.class).newInstance(name), proxy);
      if (name.equals("HUP") && handler.getField("SIG_IGN").get(null).equals(previous)) {
        ignoresReloads = true;
      }
    } catch (ReflectiveOperationException e) {
      LOG.warn("event=signal_not_taken signal=SIG{} reason=\"{}\"", name, e.toString());
    }
  }
}
