package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a start says of the addresses. */
final class StartReportTest {
  private static InetSocketAddress address(String host, int port) {
    return new InetSocketAddress(InetAddress.ofLiteral(host), port);
  }

  @Test
  void oneAddressThatOthersReachIsEnoughToSaySo() {
    InetSocketAddress local = address("127.0.0.1", 7878);
    assertThat(StartReport.audience(List.of(local))).isEqualTo("on this machine");
    assertThat(StartReport.audience(List.of(local, address("192.168.1.5", 1883))))
        .isEqualTo("who reaches 192.168.1.5:1883");
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, 7878, ''",
    "0.0.0.0, 7878, ''",
    "0.0.0.0, 1, ' --addr localhost:1'",
    "192.168.1.5, 7878, ' --addr 192.168.1.5:7878'",
    "127.0.0.2, 7878, ' --addr 127.0.0.2:7878'",
    "::1, 1, ' --addr [0:0:0:0:0:0:0:1]:1'",
  })
  void theSuggestedFirstCommandConnects(String host, int port, String option) {
    assertThat(StartReport.addressOption(address(host, port))).isEqualTo(option);
  }

  @ParameterizedTest
  @CsvSource({
    "0.0.0.0, mq.example localhost, localhost",
    "0.0.0.0, mq.example 127.0.0.1, 127.0.0.1",
    "0.0.0.0, *.example mq.example, mq.example",
    "0.0.0.0, *.example, HOST.example",
    "10.0.0.4, localhost 10.0.0.4, 10.0.0.4",
    "::, 0:0:0:0:0:0:0:1, [0:0:0:0:0:0:0:1]",
    "0.0.0.0, $(reboot), HOST",
  })
  void withTlsTheSuggestedHostIsInTheCertificate(String bound, String names, String host) {
    assertThat(TlsAccess.host(List.of(names.split(" ", -1)), InetAddress.ofLiteral(bound)))
        .isEqualTo(host);
  }

  @Test
  void withTlsTheSuggestedCommandTrustsTheCertificate() {
    assertThat(new TlsAccess("mq.example:7878", Path.of("/my files/cert.pem"), true).options())
        .isEqualTo(
            " --addr blips://mq.example:7878 --ca '/my files/cert.pem' --cert … --cert-key …");
  }
}
