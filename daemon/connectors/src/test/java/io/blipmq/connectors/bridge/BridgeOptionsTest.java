package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.TlsOptions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BridgeOptionsTest {
  private static final Remote BLIP = new Remote.Blip(ConnectOptions.to("hub.example:1"));
  private static final Remote.Mqtt MQTT = Remote.Mqtt.at("hub.example", 1);

  private static List<String> words(String text) {
    return text == null ? List.of() : List.of(text.split(" ", -1));
  }

  @ParameterizedTest
  @CsvSource({"'', a, , name", "a b, a, , name", "b, , , no topics", "b, #/a, , #", "b, , #/a, #"})
  void refusesBadNamesAndPatterns(String name, String out, String in, String text) {
    assertThatThrownBy(() -> new BridgeOptions(name, BLIP, words(out), words(in)))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining(text);
  }

  @Test
  void aMirrorNeedsAUsablePatternThatItDoesNotSend() {
    new BridgeOptions("b", BLIP, words("up/#"), words("$SYS/# down/#")).checkMirror();
    Map.of(
            "blip://", new BridgeOptions("b", MQTT, List.of(), words("a")),
            "begin with $", new BridgeOptions("b", BLIP, List.of(), words("$SYS/#")),
            "cannot send", new BridgeOptions("b", BLIP, words("x a/+"), words("y +/b")))
        .forEach(
            (text, options) -> assertThatThrownBy(options::checkMirror).hasMessageContaining(text));
  }

  @ParameterizedTest
  @CsvSource({"'', 1", "h, 0", "h, 65536"})
  void refusesABadAddress(String host, int port) {
    assertThatThrownBy(() -> Remote.Mqtt.at(host, port)).hasMessageEndingWith("got port " + port);
  }

  @Test
  void anAddressIsPrintedWithoutCredentials() {
    var secure = Remote.Mqtt.at("h", 65_535).withLogin("me", "pw").withTls(TlsOptions.defaults());
    assertThat(secure).hasToString("mqtts://h:65535");
    assertThat(secure.user()).contains("me");
    assertThat(secure.password()).contains("pw");
    assertThat(MQTT).hasToString("mqtt://hub.example:1");
    assertThat(BLIP).hasToString("hub.example:1");
  }

  @Test
  void onlyAnMqttBrokerHasSharedSubscriptions() {
    List<String> in = words("a/# $share/g/b/+ $queue/c $SYS/# $share/g/$SYS/x");
    var mqtt = InboundPatterns.of(new BridgeOptions("b", MQTT, List.of(), in));
    assertThat(mqtt).isEqualTo(new InboundPatterns(in.subList(0, 3), in.subList(3, 5)));
    assertThat(words("a/1 b/1 c")).allMatch(mqtt::matches);
    assertThat(words("g/b/1 d $SYS/x")).noneMatch(mqtt::matches);
    assertThat(words("a/# $SYS/# $share/g")).noneMatch(InboundPatterns::isShared);
    assertThat(InboundPatterns.of(new BridgeOptions("b", BLIP, List.of(), in)).subscribed())
        .containsExactly("a/#");
  }
}
