package io.blipmq.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.cli.Run;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Environment;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.MessageLog;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import io.blipmq.journal.JournalProvider;
import java.io.RandomAccessFile;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Whole {@code backup} commands against a journal that ends backups, as one short of space does.
 */
final class BackupCommandTest {
  @TempDir Path folder;
  private final AtomicInteger toEnd = new AtomicInteger();

  @Test
  void startsOverAFewTimesWithoutProgress() throws Exception {
    Broker broker =
        Broker.open(BrokerConfig.defaults(64 << 20), Optional.of(journal()), Environment.system());
    var anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (BlipMQ blip = new EmbeddedBroker(broker);
        Gateway gateway =
            Gateway.start(
                GatewayConfig.on(anyPort).withEventLoops(1), broker, Authenticator.OPEN)) {
      blip.topic("saved").publish("x");
      assertThat(backUp(gateway, 2)).as("a first backup").isEqualTo(ExitCode.OK);
      assertThat(backUp(gateway, 2))
          .as("an update, which asks for a checksum first")
          .isEqualTo(ExitCode.OK);
      assertThat(backUp(gateway, 1_000)).isNotEqualTo(ExitCode.OK);
    }
  }

  @Test
  void failsForAnotherJournalAndKeepsBothCopies() throws Exception {
    String backup = folder.resolve("backup").toString();
    try (BlipMQ earlier = BlipMQ.open(EmbeddedOptions.journaled(folder.resolve("earlier")))) {
      earlier.topic("saved").publish("x");
      assertThat(earlier.admin().backup(Path.of(backup)).warning()).isEmpty();
    }
    Broker broker =
        Broker.open(BrokerConfig.defaults(64 << 20), Optional.of(journal()), Environment.system());
    var anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (BlipMQ blip = new EmbeddedBroker(broker);
        Gateway gateway =
            Gateway.start(
                GatewayConfig.on(anyPort).withEventLoops(1), broker, Authenticator.OPEN)) {
      blip.topic("saved").publish("x");
      String address = "--addr=127.0.0.1:" + gateway.port();

      Run strict = Run.connecting(BlipMQ::connect);
      assertThat(strict.exit("backup", backup, address, "--strict")).isEqualTo(ExitCode.FAILED);
      assertThat(strict.errText()).contains("another journal", "was not updated");

      Run usual = Run.connecting(BlipMQ::connect);
      assertThat(usual.exit("backup", backup, address, "--json")).isEqualTo(ExitCode.FAILED);
      assertThat(usual.errText()).startsWith("{\"warning\":\"the broker has another journal");
      assertThat(usual.outText()).contains("\"set_aside\":", "kept-");

      Run later = Run.connecting(BlipMQ::connect);
      assertThat(later.exit("backup", backup, address, "--strict")).isEqualTo(ExitCode.OK);
      assertThat(later.errText()).contains(Path.of(backup, "kept-").toString());
    }
    Run restore = Run.connecting(BlipMQ::connect);
    assertThat(restore.exit("restore", backup, "--wal=" + folder.resolve("restored"), "--json"))
        .isEqualTo(ExitCode.OK);
    assertThat(restore.errText())
        .startsWith("{\"warning\":")
        .contains(Path.of(backup, "kept-").toString());
  }

  private int backUp(Gateway gateway, int endedBackups) {
    toEnd.set(endedBackups);
    return Run.connecting(BlipMQ::connect)
        .exit(
            "backup", folder.resolve("backup").toString(), "--addr", "127.0.0.1:" + gateway.port());
  }

  private MessageLog journal() {
    MessageLog log =
        new JournalProvider()
            .open(
                folder.resolve("wal").toString(),
                EmbeddedOptions.DEFAULT_FSYNC,
                OptionalLong.empty());
    InvocationHandler calls =
        (_, method, arguments) -> {
          Object result = method.invoke(log, arguments);
          if (result instanceof LogSnapshot snapshot && toEnd.getAndDecrement() > 0) {
            snapshot.close();
          }
          return result;
        };
    return (MessageLog)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {MessageLog.class}, calls);
  }

  @Test
  @Tag("expects:journal_messages_lost")
  void theAdviceForADamagedJournalMakesAStrictBackupPass() throws Exception {
    Path live = folder.resolve("live");
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(live))) {
      blip.topic("saved").publish("the victim");
      blip.topic("saved").publish("intact");
      blip.admin().backup(folder.resolve("backup"));
    }
    serve(
        live,
        address -> {
          Path segment = live.resolve("00000000000000000001.wal");
          try (var file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(Files.readString(segment, StandardCharsets.ISO_8859_1).indexOf("the victim"));
            file.write(0);
          }
          assertThat(backUp(address, true, ExitCode.FAILED)).contains("blipmq wal repair");
        });
    Run repair = Run.connecting(BlipMQ::connect);
    assertThat(repair.exit("wal", "repair", live.toString(), "--apply"))
        .as(repair::errText)
        .isEqualTo(ExitCode.OK);
    serve(
        live,
        address -> {
          assertThat(backUp(address, false, ExitCode.FAILED)).contains("was set aside");
          backUp(address, true, ExitCode.OK);
        });
  }

  private static void serve(Path live, ThrowingConsumer<String> work) throws Exception {
    Broker broker =
        Broker.open(
            BrokerConfig.defaults(64 << 20),
            Optional.of(Journal.open(JournalConfig.of(live, FsyncPolicy.parse("none")))),
            Environment.system());
    var anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (BlipMQ _ = new EmbeddedBroker(broker);
        Gateway gateway =
            Gateway.start(
                GatewayConfig.on(anyPort).withEventLoops(1), broker, Authenticator.OPEN)) {
      work.accept("--addr=127.0.0.1:" + gateway.port());
    }
  }

  private String backUp(String address, boolean strict, int exitCode) {
    Run run = Run.connecting(BlipMQ::connect);
    assertThat(
            run.exit("backup", folder.resolve("backup").toString(), address, "--strict=" + strict))
        .as(run::errText)
        .isEqualTo(exitCode);
    return run.errText();
  }
}
