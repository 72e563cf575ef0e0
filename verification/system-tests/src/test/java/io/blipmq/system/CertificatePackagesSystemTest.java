package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.testkit.daemon.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Python and Node packages log in with a certificate, and get only the rules of its name. */
@Tag("slow")
final class CertificatePackagesSystemTest {
  @TempDir static Path folder;
  private static Daemon daemon;
  private static int port;

  @BeforeAll
  static void start() throws Exception {
    Authorities files = Authorities.in(folder);
    files.device("d1");
    files.revoke("root.crl", "root", "");
    port = Ports.reserve();
    daemon =
        files
            .serve(Daemon.in(folder), port)
            .with("BLIPMQ_AUTH_CERTIFICATE_PUBLISH", "fleet/%u/#")
            .with("BLIPMQ_AUTH_CERTIFICATE_SUBSCRIBE", "fleet/%u/#")
            .start();
  }

  @AfterAll
  static void stop() {
    if (daemon != null) {
      daemon.close();
    }
  }

  private static String run(String... command) throws Exception {
    String path = "PYTHONPATH=" + PackageSuites.CLIENTS.resolve("python/src");
    String[] env = {"env", "-C", folder.toString(), path, "BLIPMQ_ADDR=127.0.0.1:" + port};
    return Running.of(folder, Running.join(env, command)).output();
  }

  @Test
  void python() throws Exception {
    String program =
        """
        import blipmq, ssl
        tls = ssl.create_default_context(cafile="server.pem")
        with blipmq.connect(tls=tls, cert=("d1.pem", "d1.key")) as broker:
            own = broker.subscribe("fleet/d1/python")
            broker.publish("fleet/d1/python", "my reading")
            print(next(iter(own)).text)
            try:
                broker.publish("fleet/d2/python", "forged")
            except blipmq.Refused as refused:
                print(refused)
        """;
    assertThat(run(PackageSuites.pythonWith("ssl"), "-c", program))
        .contains("my reading", "cert:d1 may not");
  }

  @Test
  void node() throws Exception {
    PackageSuites.assumeNode();
    Path project = PackageSuites.CLIENTS.resolve("node");
    String tsc = project.resolve("node_modules/.bin/tsc").toString();
    run(tsc, "--noCheck", "-p", project.toString(), "--outDir", "dist");
    Files.writeString(folder.resolve("package.json"), "{\"type\": \"module\"}");
    Files.writeString(
        folder.resolve("device.js"),
        """
        import { readFileSync as read } from 'node:fs';
        import { connect } from './dist/index.js';
        const tls = { ca: read('server.pem'), cert: read('d1.pem'), key: read('d1.key') };
        const broker = connect({ tls });
        const own = await broker.subscribe('fleet/d1/node');
        await broker.publish('fleet/d1/node', 'my reading');
        for await (const message of own) {
          console.log(message.text);
          break;
        }
        await broker.publish('fleet/d2/node', 'forged').catch(({ message }) => console.log(message));
        await broker.close();
        """);
    assertThat(run("node", "device.js")).contains("my reading", "cert:d1 may not");
  }
}
