package io.blipmq.system;

import io.blipmq.api.BlipMQ;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import javax.tools.JavaCompiler;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * The Java of a page as a class {@code Page}: each block is one of its methods, {@code block0} and
 * so on. The class has what the page takes for granted, records stand beside the methods, and
 * imports above them.
 */
final class DocumentedJava {
  private static final String IMPORTS =
      """
      import module java.base;
      import io.blipmq.api.*;
      import io.blipmq.api.codec.*;
      import io.blipmq.micrometer.BlipMetrics;
      import io.micrometer.core.instrument.MeterRegistry;
      """;

  /** What all pages take for granted, and what one of them does. */
  private static final String GIVEN =
      """
      class Given {
        BlipMQ broker;
        Message message = Message.of("two hats");
        byte[] bytes = {1, 2};
        MeterRegistry registry = new io.micrometer.core.instrument.simple.SimpleMeterRegistry();
        Given(BlipMQ broker) { this.broker = broker; }
      }
      class Page extends Given {
      Page(BlipMQ broker) { super(broker); }
      """;

  private static final Map<String, String> GIVEN_ON =
      Map.of(
          "library.md",
          """
          Topic orders = broker.topic("orders");
          Consumer billing = orders.subscribe("billing");
          void bill(Delivery order) {}
          void sent(long offset) {}
          void slowDown() {}
          """,
          "caches.md",
          """
          String readFromDatabase(String name) { return "90"; }
          """,
          "codecs.md",
          """
          TypedTopic<Order> orders = broker.topic("orders", Codec.json(Order.class));
          Order order = new Order("ann", 4_990);
          """);

  /** The main method of a compact source file, which a block runs. */
  private static final Pattern COMPACT_PROGRAM =
      Pattern.compile("^void main\\(\\)", Pattern.MULTILINE);

  /** A class with a main method, as on the pages of the last release. */
  private static final Pattern PROGRAM =
      Pattern.compile("^class (\\w+) \\{\\n  public static void main\\(", Pattern.MULTILINE);

  private DocumentedJava() {}

  /**
   * Compiles a page's Java into a folder.
   *
   * @param adapt changes the source, for example to use another port
   * @return what the compiler complains about, with the source; empty if it does not
   */
  static String compile(Path page, Path classes, UnaryOperator<String> adapt) {
    StringBuilder imports = new StringBuilder(IMPORTS);
    StringBuilder members = new StringBuilder();
    List<String> methods = new ArrayList<>();
    for (String block : blocks(page)) {
      StringBuilder body = new StringBuilder();
      block
          .lines()
          .forEach(line -> {
            boolean isRecord = line.startsWith("record ");
            if (line.startsWith("import ")) {
              imports.append(line).append('\n');
            } else if (!isRecord) {
              body.append(line).append('\n');
            } else if (members.indexOf(line) < 0) {
              members.append(line).append('\n');
            }
          });
      if (COMPACT_PROGRAM.matcher(body).find()) {
        body.insert(0, "new Object() {\n").append("}.main();\n");
      }
      PROGRAM
          .matcher(body)
          .results()
          .map(found -> found.group(1))
          .forEach(name -> body.append(name).append(".main(new String[0]);\n"));
      body.append(end(methods.size()));
      methods.add("void block" + methods.size() + "() throws Exception {\n" + body + "}\n");
    }
    String given = GIVEN_ON.getOrDefault(String.valueOf(page.getFileName()), "");
    String source =
        adapt.apply(imports + GIVEN + given + members + String.join("", methods) + "}\n");

    StringWriter errors = new StringWriter();
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    List<String> options =
        List.of(
            "-classpath",
            System.getProperty("java.class.path"),
            "-d",
            classes.toString(),
            "-proc:none");
    boolean compiled =
        compiler.getTask(errors, null, null, options, null, List.of(new Source(source))).call();

    return compiled ? "" : page + "\n" + errors + "\n" + source;
  }

  /** Returns the comment that ends a block's method; a test can replace it with more code. */
  static String end(int number) {
    return "/* end of block " + number + " */";
  }

  /** Runs one block of a compiled page. Its {@code broker} is a new one in memory. */
  static void run(Path classes, int number) throws IOException, ReflectiveOperationException {
    try (var loader = new URLClassLoader(new URL[] {classes.toUri().toURL()});
        BlipMQ broker = BlipMQ.open()) {
      Constructor<?> constructor = loader.loadClass("Page").getDeclaredConstructor(BlipMQ.class);
      constructor.setAccessible(true);
      Method block = constructor.getDeclaringClass().getDeclaredMethod("block" + number);
      block.setAccessible(true);
      block.invoke(constructor.newInstance(broker));
    }
  }

  static List<String> blocks(Path page) {
    try {
      return Pattern.compile("^```java\\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL)
          .matcher(Files.readString(page))
          .results()
          .map(found -> found.group(1))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static final class Source extends SimpleJavaFileObject {
    private final String text;

    Source(String text) {
      super(URI.create("string:///Page.java"), Kind.SOURCE);
      this.text = text;
    }

    @Override
    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
      return text;
    }
  }
}
