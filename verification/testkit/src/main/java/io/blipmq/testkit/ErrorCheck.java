package io.blipmq.testkit;

import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Runs the check for undeclared errors in the middle of a test, to test the check itself. */
public final class ErrorCheck {
  private ErrorCheck() {}

  /** Fails as a test with these tags would if it ended now. */
  public static void endTest(String... tags) throws Exception {
    Object context =
        Proxy.newProxyInstance(
            ErrorCheck.class.getClassLoader(),
            new Class<?>[] {ExtensionContext.class},
            (_, method, _) -> method.getName().equals("getTags") ? Set.of(tags) : Optional.empty());
    for (Extension extension : ServiceLoader.load(Extension.class)) {
      if (extension instanceof AfterEachCallback callback
          && extension.getClass().getName().startsWith("io.blipmq.testkit.output.")) {
        callback.afterEach((ExtensionContext) context);
      }
    }
  }
}
