package io.blipmq.testkit.output;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;

/**
 * Fails a test on {@link UndeclaredErrors} in its output, and adds the end of a failed test's
 * output to its stack trace. Maven writes all output to files, so that errors which passing tests
 * provoke stay out of its log. The root POM compiles this class and puts it on the class path of
 * every module's tests.
 */
public final class OutputOnFailure
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        InvocationInterceptor {
  private static final int MAX_BYTES = 32 << 10;

  /** The standard streams belong to the JVM, and so does the copy of their output. */
  private static final Tail TAIL = new Tail();

  private static final UndeclaredErrors ERRORS = new UndeclaredErrors();

  static {
    ERRORS.install();
    System.setOut(new PrintStream(new Tee(System.out, ERRORS.out), true, StandardCharsets.UTF_8));
    System.setErr(new PrintStream(new Tee(System.err, ERRORS.err), true, StandardCharsets.UTF_8));
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    TAIL.clear();
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    // For each test, because Awaitility replaces the handler while it waits.
    Thread.setDefaultUncaughtExceptionHandler(UndeclaredErrors::printUncaught);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    finish(context, ERRORS.afterTest(context.getTags()));
  }

  @Override
  public void afterAll(ExtensionContext context) {
    boolean nested = context.getRequiredTestClass().isMemberClass();
    finish(context, ERRORS.afterClass(context.getTags(), nested));
  }

  private static void finish(ExtensionContext context, Optional<AssertionError> undeclared) {
    context.getExecutionException().or(() -> undeclared).ifPresent(TAIL::attachTo);
    TAIL.clear();
    if (undeclared.isPresent()) {
      throw undeclared.get();
    }
  }

  @Override
  public void interceptDynamicTest(
      Invocation<Void> test, DynamicTestInvocationContext dynamic, ExtensionContext context)
      throws Throwable {
    try {
      test.proceed();
    } catch (Throwable failure) {
      TAIL.attachTo(failure);
      throw failure;
    } finally {
      TAIL.clear();
    }
  }

  /** The last bytes that were printed. Any thread. */
  private static final class Tail {
    private final byte[] ring = new byte[MAX_BYTES];
    private long written;

    synchronized void add(byte[] bytes, int from, int length) {
      for (int i = 0; i < length; i++) {
        ring[(int) (written++ % MAX_BYTES)] = bytes[from + i];
      }
    }

    synchronized void clear() {
      written = 0;
    }

    synchronized void attachTo(Throwable failure) {
      byte[] last = new byte[(int) Math.min(written, MAX_BYTES)];
      for (int i = 0; i < last.length; i++) {
        last[i] = ring[(int) ((written - last.length + i) % MAX_BYTES)];
      }
      if (last.length > 0) {
        failure.addSuppressed(new Output(new String(last, StandardCharsets.UTF_8)));
      }
    }
  }

  private static final class Output extends Exception {
    Output(String text) {
      super(
          "the test printed this (all of it is in target/*-reports):\n" + text, null, false, false);
    }
  }

  private static final class Tee extends OutputStream {
    private final PrintStream original;
    private final LoggedErrors errors;

    Tee(PrintStream original, LoggedErrors errors) {
      this.errors = errors;
      this.original = original;
    }

    @Override
    public void write(int value) {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) {
      TAIL.add(bytes, from, length);
      errors.add(bytes, from, length);
      original.write(bytes, from, length);
    }

    @Override
    public void flush() {
      original.flush();
    }
  }
}
