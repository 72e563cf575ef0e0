package io.blipmq.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.codec.Codec;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

/**
 * A single jar keeps only one of the service files that have the same name. This module has all
 * providers on its class path, and hides their files.
 */
final class SingleJarIT {
  /** Uses each provider. */
  public static final class Program implements Callable<String> {
    @Override
    public String call() throws InterruptedException {
      BlipMQ.open().close();
      BrokerSettings port = BrokerSettings.defaults().withListen("0");
      try (BlipMQ server = BlipMQ.open(EmbeddedOptions.inMemory(), port);
          BlipMQ client = BlipMQ.connect("127.0.0.1:" + server.port().orElseThrow());
          Consumer consumer = server.topic("t").subscribe()) {
        client.topic("t", Codec.json(int[].class)).publish(new int[] {1, 2});
        return consumer.receive().text();
      }
    }
  }

  @Test
  void providersAreFoundWithoutTheirServiceFiles() throws Exception {
    List<URL> path = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      path.add(Path.of(entry).toUri().toURL());
    }
    // It stays open, because Netty's threads may still load classes.
    ClassLoader loader =
        new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
          @Override
          public Enumeration<URL> findResources(String name) throws IOException {
            return name.startsWith("META-INF/services/io.blipmq.api.")
                ? Collections.emptyEnumeration()
                : super.findResources(name);
          }
        };
    Object program = loader.loadClass(Program.class.getName()).getConstructor().newInstance();
    assertThat(((Callable<?>) program).call()).isEqualTo("[1,2]");
  }
}
