package io.blipmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The comparison of signatures reports each kind of break, and lets the API grow. */
final class JavaApiTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          class A { public void m() {} }        | class A {}                                   | lost: void m()
          class A { public void m(int i) {} }   | class A { public void m(long i) {} }         | lost: void m(int)
          interface A { Object m(); }           | interface A { String m(); }                  | lost: Object m()
          interface A { List<String> m(); }     | interface A { List<Long> m(); }              | lost: java.util.List<String> m()
          interface A { void m(); }             | interface A { void m() throws Exception; }   | lost: void m()
          class A { public static int f; }      | class A { public int f; }                    | lost: static field int f
          class A {}                            | final class A {}                             | lost: can be extended
          class A {}                            | abstract class A {}                          | lost: new()
          class A { public void m() {} }        | class A { public final void m() {} }         | lost: overridable void m()
          interface A extends Cloneable {}      | interface A {}                               | lost: extends Cloneable
          record A() {}                         | record A(int i) { public A() { this(0); } }  | lost: components
          enum A { X }                          | enum A { X, Y }                              | lost: constants X
          interface A {}                        | interface A { void m(); }                    | now demands void m()
          interface A {}                        | interface A extends Runnable {}              | now demands void run()
          @interface A {}                       | @interface A { int i(); }                    | now demands int i()
          sealed interface A { enum X implements A {} } | sealed interface A { enum X implements A {} enum Y implements A {} } | lost: cases
          """)
  void reports(String before, String after, String report) throws Exception {
    assertThat(breaks(before, after)).anyMatch(line -> line.contains(report));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          interface A { void m(); }           | interface A { void m(); default void n() {} }
          final class A { private A() {} }    | final class A { private A() {} public A withI(int i) { return this; } }
          record A(int i) {}                  | record A(int i) { public A() { this(0); } }
          interface A { void m(); void n(); } | interface A extends B { void n(); } interface B { void m(); }
          @interface A { int i(); int j(); }  | @interface A { int i(); int j(); int k() default 0; }
          """)
  void allows(String before, String after) throws Exception {
    assertThat(breaks(before, after)).isEmpty();
  }

  private List<String> breaks(String before, String after) throws Exception {
    return JavaApi.breaks(List.of(describe("before", before)), List.of(describe("after", after)));
  }

  private Facts describe(String version, String source) throws Exception {
    Path classes = Files.createDirectory(folder.resolve(version));
    Path file = classes.resolve("A.java");
    Files.writeString(file, "package io.blipmq.sample; import java.util.List; public " + source);
    String[] arguments = {"-proc:none", "-cp", "" + classes, "-d", "" + classes, "" + file};
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
    try (var loader = new URLClassLoader(new URL[] {classes.toUri().toURL()})) {
      return JavaApi.describe(loader.loadClass("io.blipmq.sample.A"));
    }
  }
}
