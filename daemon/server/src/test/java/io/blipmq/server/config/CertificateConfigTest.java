package io.blipmq.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.gateway.ClientCertificates;
import io.blipmq.gateway.connection.auth.Permissions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The configuration of logins by certificate. */
final class CertificateConfigTest {
  private static final String PUBLIC = "[[listener]]\nbind_addr = '0.0.0.0:8883'\n";
  private static final String LOGIN =
      PUBLIC + "tls = true\nclient_ca = 'ca.pem'\ncertificate_login = 'subject'\n";
  private static final String RULES = "[auth.certificate]\npublish = ['fleet/%u/#']\n";

  @TempDir Path folder;

  private ServerConfig load(String toml) throws Exception {
    Path file = Files.writeString(folder.resolve("blipmq.toml"), toml);
    return ServerConfig.load(Optional.of(file), Map.of(), Map.of());
  }

  private static Permissions of(ServerConfig config, String name) {
    return config.users().certificates().orElseThrow().principal(name, "c").permissions();
  }

  @Test
  void aTableAndAVariableSayTheSame() throws Exception {
    String text =
        "auto+tls://0.0.0.0:8883?client_ca=ca.pem&client_crl=a.crl&certificate_login=subject";
    ServerConfig variable =
        ServerConfig.load(Optional.empty(), Map.of("BLIPMQ_SERVER_LISTENERS", text), Map.of());

    assertThat(load(LOGIN + "client_crl = 'a.crl'").gateway().listeners())
        .isEqualTo(variable.gateway().listeners());
    assertThat(variable.gateway().listeners().getLast().clients())
        .contains(
            new ClientCertificates(
                Path.of("ca.pem"),
                Optional.of(Path.of("a.crl")),
                Optional.of(ClientCertificates.Login.SUBJECT)));
    assertThat(ListenerText.parse(text).orElseThrow()).hasToString(text);
  }

  @Test
  void certificatesCloseTheOtherPortsAndOpenNone() throws Exception {
    assertThat(load(LOGIN).keys().required()).isTrue();
    assertThatThrownBy(() -> load(LOGIN + PUBLIC.replace("8883", "1883") + "anonymous = true"))
        .hasMessageContaining("is not loopback");
    assertThatThrownBy(() -> load(LOGIN + "[metrics]\nbind_addr = '0.0.0.0'"))
        .hasMessageContaining("is not loopback");
    assertThatThrownBy(() -> load(PUBLIC + "tls = true\nclient_ca = 'ca.pem'"))
        .hasMessageContaining("is not loopback");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          client_ca='a' | client_ca needs TLS
          tls=true;client_crl='a' | client_crl needs the clients' authority
          tls=true;certificate_login='subject' | certificate_login needs the clients' authority
          tls=true;client_ca='' | client_ca: expected the path of a file
          tls=true;client_ca='a';client_crl=false | client_crl: expected the path of a file
          tls=true;client_ca='a';certificate_login=true | certificate_login: expected
          tls=true;client_ca='a';certificate_login='subject';anonymous=true | remove anonymous
          [auth.certificate] | auth.certificate: expected one table with publish
          [auth.certificate];publish=['a'] | auth.certificate.publish: no listener has certificate_login
          [auth.certificate];subscribe=['a/#/b'] | auth.certificate.subscribe: expected a list of patterns
          """)
  void aContradictionNamesItsField(String lines, String problem) {
    assertThatThrownBy(
            () -> load("[[listener]]\nbind_addr = '127.0.0.1:0'\n" + lines.replace(';', '\n')))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(problem);
  }

  @Test
  void aNameCannotWidenTheFleetsRules() throws Exception {
    ServerConfig config = load(LOGIN + RULES);

    assertThat(of(config, "d1").publish()).containsExactly("fleet/d1/#");
    assertThat(of(config, "d1").subscribe()).isEmpty();
    for (String name : new String[] {"+", "#", "d1/t"}) {
      assertThat(of(config, name).publish()).as(name).isEmpty();
    }
  }

  @Test
  void aNameUsesOnlyItsOwnGroups() throws Exception {
    assertThat(of(load(LOGIN + RULES), "d1").limitsGroups()).isFalse();

    ServerConfig config = load(LOGIN + RULES + "groups = ['%u-*']");
    assertThat(of(config, "d1").mayUseGroup("d1-work")).isTrue();
    assertThat(of(config, "d1").mayUseGroup("d2-work")).isFalse();
    assertThat(of(config, "*").groups()).isEmpty();
    assertThatThrownBy(() -> load(LOGIN + RULES + "groups = ['%u*']"))
        .hasMessageContaining("auth.certificate.groups: expected a list of groups");
  }

  @Test
  void aNameGetsNoRulesOfAPasswordUserAndNeverManages() throws Exception {
    String user =
        "[[auth.user]]\nname = 'anna'\npublish = ['#']\npassword_hash = '%s'\n"
            .formatted(PasswordHash.line("anna", "secret"));

    assertThat(of(load(LOGIN + RULES + user), "anna").publish()).containsExactly("fleet/anna/#");
    assertThat(of(load(LOGIN), "key-1").mayPublish("any/topic")).isTrue();
    assertThat(of(load(LOGIN), "key-1").mayWatch()).isFalse();
  }

  @Test
  void aChangedAclFileTakesPermissionsOnlyFromTheNamesItConcerns() throws Exception {
    Path acl = Files.writeString(folder.resolve("acl"), "pattern a/%u\nuser 0a:1b\ntopic b\n");
    String toml = LOGIN + "[auth]\nacl_file = '" + acl + "'\n";
    Permissions listed = of(load(toml), "0a:1b");
    Permissions other = of(load(toml), "d2");

    assertThat(of(load(toml), "0a:1b").keeps(listed)).isTrue();
    Files.writeString(acl, "pattern a/%u\nuser d2\ntopic b\n");
    assertThat(of(load(toml), "0a:1b").keeps(listed)).isFalse();
    assertThat(of(load(toml), "d2").keeps(other)).isTrue();
    Files.writeString(acl, "pattern c/%u\n");
    assertThat(of(load(toml), "d2").keeps(other)).isFalse();
    assertThatThrownBy(() -> load(toml + RULES)).hasMessageContaining("keep one");
  }
}
