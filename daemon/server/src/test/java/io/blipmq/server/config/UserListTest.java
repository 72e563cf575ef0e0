package io.blipmq.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.gateway.connection.auth.Permissions;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Users from the configuration and from mosquitto's files. */
final class UserListTest {
  private static final String PASSWORDS =
      "# users\n" + Passwords.ANNA + "\n\n" + Passwords.OLD_USER;
  private static final String ACL =
      """
      topic read public/#
      user anna
      topic home/#
      topic deny home/safe/#
      \ttopic  write living room/lamp
      topic read literal/%u
      user old user
      topic read #
      pattern readwrite %c/#
      pattern write by/user-%u/+
      """;

  @TempDir Path folder;

  private UserList load(String passwords, String acl, String charset) throws Exception {
    Path passwordFile =
        Files.writeString(folder.resolve("passwd"), passwords, Charset.forName(charset));
    Path aclFile = Files.writeString(folder.resolve("acl"), acl, Charset.forName(charset));
    Map<String, String> options =
        Map.of("auth.password_file", passwordFile.toString(), "auth.acl_file", aclFile.toString());
    return ServerConfig.load(Optional.empty(), Map.of(), options).users();
  }

  private static User user(UserList list, String name) {
    return Objects.requireNonNull(list.users().get(name));
  }

  @Test
  void checksThePasswordsOfMosquitto() throws Exception {
    UserList list = load(PASSWORDS, ACL, "UTF-8");
    assertThat(user(list, "anna").hash().matches("pässwort")).isTrue();
    assertThat(user(list, "anna").hash().matches("passwort")).isFalse();
    assertThat(user(list, "anna").hash().matches("")).isFalse();
    assertThat(user(list, "old user").hash().matches("s3cret")).isTrue();
    assertThat(user(list, "old user").hash().matches("s3cret ")).isFalse();
  }

  @Test
  @Tag("slow")
  void readsItsOwnHashesInTheConfiguration() throws Exception {
    String entry = "name=ben;password_hash=" + PasswordHash.line("ben", "1234") + ";publish=%u/%c";
    ServerConfig config =
        ServerConfig.load(Optional.empty(), Map.of("BLIPMQ_AUTH_USERS", entry), Map.of());
    User ben = user(config.users(), "ben");
    assertThat(ben.hash().matches("1234")).isTrue();
    assertThat(ben.principal("lamp").permissions().publish()).containsExactly("ben/lamp");
    assertThat(ben.principal("lamp").permissions().maySubscribeFiltered("#")).isFalse();
    assertThat(config.keys().required()).isTrue();
    assertThat(config.toString()).doesNotContain("$7$");
  }

  @Test
  void followsTheRulesOfAnAclFile() throws Exception {
    UserList list = load(PASSWORDS, ACL, "UTF-8");
    Permissions anna = user(list, "anna").principal("phone").permissions();
    assertThat(anna.publish())
        .containsExactly("home/#", "living room/lamp", "phone/#", "by/user-anna/+");
    assertThat(anna.subscribe()).containsExactly("home/#", "literal/%u", "phone/#");
    assertThat(anna.mayRead("home/door")).isTrue();
    assertThat(anna.mayRead("home/safe")).isFalse();
    assertThat(anna.mayPublish("home/safe/code")).isFalse();
    assertThat(anna.maySubscribe("home/door/#")).isTrue();
    assertThat(anna.maySubscribe("home/+/code")).isFalse();
    assertThat(anna.maySubscribeFiltered("#")).isTrue();

    Permissions anonymous = list.anonymous().orElseThrow().resolve("", "plug");
    assertThat(anonymous.publish()).containsExactly("plug/#");
    assertThat(anonymous.subscribe()).containsExactly("public/#", "plug/#");
  }

  @ParameterizedTest
  @ValueSource(strings = {"+", "#", "a/b", "a+", "", "$SYS", "$dlq", "a\0"})
  void aClientCannotWidenItsPermissionsByItsId(String clientId) throws Exception {
    Permissions anonymous =
        load(PASSWORDS, ACL, "UTF-8").anonymous().orElseThrow().resolve("", clientId);
    assertThat(anonymous.publish()).isEmpty();
    assertThat(anonymous.subscribe()).containsExactly("public/#");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void readsTheFilesAsWindowsSavesThem(String charset) throws Exception {
    UserList plain = load(PASSWORDS, ACL, "UTF-8");
    assertThat(
            load(
                "\uFEFF" + PASSWORDS.replace("\n", " \r\n"),
                "\uFEFF" + ACL.replace("\n", "\r\n"),
                charset))
        .isEqualTo(plain);
  }

  @ParameterizedTest
  @CsvSource({
    "ben:hunter2, '', passwd:5: the password is not hashed",
    "hunter2, '', passwd:5: expected a user name",
    "ben:$7$101$hunter2, '', passwd:5: the password hash is damaged",
    "ben:$argon2id$v=19$hunter2, '', passwd:5: only password hashes that begin with $6$ or $7$",
    "'', topic subscribe a/b, acl:11: expected read",
    "'', topic read a/#/b, acl:11: pattern a/#/b",
    "'', topic deny\u00a0a/b, acl:11: the line contains a no-break space",
    "'', topic, acl:11: expected a topic",
    "'', topic deny, acl:11: expected a topic",
    "'', pattern readwrite #, acl:11: a pattern line grants to every client",
    "'', user anna # the owner, acl:11: the comment would be part of the user",
    "'', user anna #owner, acl:11: the comment would be part of the user",
    "'', topic deny home/%u/safe, acl:11: a topic line does not fill in",
    "'', topic deny \"home/safe\", acl:11: the quotes would be part of the topic",
    "'', group admins, acl:11: expected a line that begins with",
    "'', topic read $share/g/a, acl:11: permissions do not apply to shared subscription names",
  })
  void refusesALineThatItCannotHonour(String password, String rule, String message) {
    assertThatThrownBy(() -> load(PASSWORDS + "\n" + password, ACL + rule, "UTF-8"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(message)
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void namesTheLinesThatMayNotDoWhatTheirAuthorExpects() throws Exception {
    assertThat(load(PASSWORDS, ACL + "user Anna\ntopic deny home/#", "UTF-8").warnings())
        .satisfiesExactly(
            first -> assertThat(first).contains("acl:9: a pattern line grants to every client"),
            second -> assertThat(second).contains("acl:12: this line denies nothing"));
    assertThat(load(PASSWORDS, "pattern read news\nuser anna\ntopic deny news", "UTF-8").warnings())
        .isEmpty();
  }

  @Test
  void anEmptyPasswordFileLetsNobodyIn() throws Exception {
    Path empty = Files.writeString(folder.resolve("passwd"), "");
    Map<String, String> options = Map.of("auth.password_file", empty.toString());
    assertThat(ServerConfig.load(Optional.empty(), Map.of(), options).keys().required()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"q83v+jRW", "+", "#", "a/#"})
  void aWildcardInTheClientIdVoidsGrantsButNoDenial(String clientId) throws Exception {
    String acl = ACL + "pattern deny home/vault\npattern deny home/%u/#\npattern deny home/%c\n";
    Permissions anna =
        user(load(PASSWORDS, acl, "UTF-8"), "anna").principal(clientId).permissions();
    assertThat(anna.mayPublish("home/vault")).isFalse();
    assertThat(anna.mayRead("home/vault")).isFalse();
    assertThat(anna.mayRead("home/anna/code")).isFalse();
    assertThat(anna.mayPublish("by/user-anna/x")).isFalse();
    assertThat(anna.mayPublish("home/door")).isTrue();
  }
}
