package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.explain.Finding;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.Incidents;
import io.blipmq.testkit.Configs;
import io.blipmq.wire.ClientFrame;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The safeguards of the shared layer hold on every protocol. */
final class EveryProtocolIT {
  private static final int MESSAGES = 50;

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(5)).atMost(Duration.ofSeconds(20)).until(condition);
  }

  private static long count(RunningGateway server, Cause cause) {
    return server.gateway().stats().incidents().counts().stream()
        .filter(count -> count.cause() == cause)
        .mapToLong(Incidents.Count::total)
        .sum();
  }

  @ParameterizedTest
  @EnumSource
  void handlesEverythingThatWasSentBeforeAClose(Dialect dialect) throws IOException {
    sendsAndLeaves(RunningGateway.start(), dialect, false);
    sendsAndLeaves(RunningGateway.start(config -> config, Transport.jdk()), dialect, false);
  }

  @ParameterizedTest
  @EnumSource
  void handlesEverythingThatWasSentBeforeAReset(Dialect dialect) throws IOException {
    sendsAndLeaves(RunningGateway.start(), dialect, true);
    sendsAndLeaves(RunningGateway.start(config -> config, Transport.jdk()), dialect, true);
  }

  /** A reader without credit holds the publisher back until that has left. */
  private static void sendsAndLeaves(RunningGateway server, Dialect dialect, boolean reset)
      throws IOException {
    try (server;
        Peer reader = Peer.pushed(server.port())) {
      SubscribeOptions narrow =
          SubscribeOptions.unnamed()
              .withQos(QoS.AT_MOST_ONCE)
              .withCapacity(1)
              .withOverflow(OverflowPolicy.BLOCK);
      int subscription = Push.subscribe(reader, "t", narrow, 0);
      byte[] all = dialect.hello();
      for (int i = 0; i < MESSAGES; i++) {
        all = Dialect.join(all, dialect.publish("t", "<" + i + ">" + "x".repeat(200)));
      }
      try (Socket socket = dialect.connect(server.port())) {
        socket.setSoLinger(reset, 0);
        socket.getOutputStream().write(Dialect.join(all, dialect.goodbye()));
      }
      until(() -> server.broker().stats().published() > 0);

      reader.send(0, new ClientFrame.Credit(subscription, MESSAGES, 0));

      until(() -> server.broker().stats().published() == MESSAGES);
      assertThat(Push.deliveries(reader, MESSAGES))
          .map(text -> text.substring(text.indexOf('<') + 1, text.indexOf('>')))
          .isEqualTo(IntStream.range(0, MESSAGES).mapToObj(String::valueOf).toList());
      until(() -> server.gateway().stats().connections() == 1);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void closesReadersThatStopAndServesTheOthers(Dialect dialect) throws IOException {
    List<Socket> stalled = new ArrayList<>();
    try (RunningGateway server =
            RunningGateway.start(config ->
                config.withLimits(Configs.with(config.limits(), "bufferBytes", 600_000)));
        Peer publisher = Peer.pushed(server.port());
        Peer witness = Peer.pushed(server.port())) {
      for (int i = 0; i < 6; i++) {
        stalled.add(dialect.connect(server.port()));
        stalled
            .getLast()
            .getOutputStream()
            .write(Dialect.join(dialect.hello(), dialect.subscribe("t")));
      }
      until(() -> server.broker().stats().subscriptions() == stalled.size());
      Push.subscribe(witness, "t", SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE), 1_000);

      Message large = Push.zero("x".repeat(400_000));
      for (int i = 1; i <= 100 && count(server, Cause.NOT_READING) == 0; i++) {
        Push.publish(publisher, i, "t", large);
        Push.confirm(publisher, i);
        Push.deliveries(witness, 1);
      }

      until(() -> count(server, Cause.NOT_READING) > 0);
      witness.expectSilence();
    } finally {
      for (Socket socket : stalled) {
        socket.close();
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void explainsMessagesThatAreTooLarge(Dialect dialect) throws IOException {
    try (RunningGateway server = RunningGateway.withMaxMessageBytes(1_000)) {
      explains(server, dialect, "x".repeat(2_000), Cause.TOO_LARGE);
    }
  }

  @ParameterizedTest
  @EnumSource
  void explainsPublishesThatAreNotPermitted(Dialect dialect) throws IOException {
    KeyRing keys = new KeyRing().withAnonymous(List.of("other"), List.of());
    try (RunningGateway server =
        RunningGateway.with(keys.withoutKey(keys.anonymous()), config -> config)) {
      explains(server, dialect, "x", Cause.NOT_PERMITTED);
    }
  }

  /** Once is logged and counted; five times is a finding. */
  private static void explains(RunningGateway server, Dialect dialect, String payload, Cause cause)
      throws IOException {
    for (int i = 1; i <= 5; i++) {
      assertThat(server.broker().explainer().broker().findings()).isEmpty();
      try (Socket socket = dialect.connect(server.port())) {
        try {
          socket
              .getOutputStream()
              .write(Dialect.join(dialect.hello(), dialect.publish("t", payload)));
        } catch (SocketException e) {
          // The broker may close as soon as it has seen the length.
        }
        int times = i;
        until(() -> count(server, cause) >= times);
      }
    }
    until(() ->
        server.broker().explainer().broker().findings().stream()
            .anyMatch(finding -> finding.why().contains("peer 127.0.0.1:")));
    Finding finding = server.broker().explainer().broker().findings().getFirst();
    assertThat(finding.code()).endsWith(cause.code());
    assertThat(finding.why()).contains("5 times");
  }
}
