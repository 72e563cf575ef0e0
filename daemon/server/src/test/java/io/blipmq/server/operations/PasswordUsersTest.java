package io.blipmq.server.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.gateway.connection.auth.LoginReview;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.Passwords;
import io.blipmq.server.config.UserList;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each task of the executor hashes at most one password, and the test runs them by hand. */
final class PasswordUsersTest {
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  @TempDir Path folder;

  private Path write(String... lines) throws Exception {
    return Files.write(folder.resolve("passwd"), List.of(lines));
  }

  private PasswordUsers users() throws Exception {
    Path file = write(Passwords.ANNA, Passwords.OLD_USER);
    return new PasswordUsers(
        new UserList.Sources(List.of(), Optional.of(file), Optional.empty()).read(), tasks::add);
  }

  @Test
  void aFloodForOneUserDelaysAnotherByOneHash() throws Exception {
    PasswordUsers users = users();
    var first = users.check("anna", "guess", "");
    for (int i = 1; i < 1_000; i++) {
      assertThat(users.check("anna", "guess " + i, "")).isNotDone();
    }
    assertThat(users.check("anna", "one too many", "")).isCompletedExceptionally();
    var other = users.check("old user", "s3cret", "");

    tasks.remove().run();
    tasks.remove().run();

    assertThat(first).isCompletedWithValue(Optional.empty());
    assertThat(other.getNow(Optional.empty()).map(Principal::name)).hasValue("user:old user");
  }

  @Test
  void aFleetWithOneLoginPaysOnce() throws Exception {
    PasswordUsers users = users();
    var first = users.check("anna", "pässwort", "a");
    tasks.remove().run();

    assertThat(first.getNow(Optional.empty())).isPresent();
    assertThat(users.check("anna", "pässwort", "b").getNow(Optional.empty())).isPresent();
    assertThat(users.check("anna", "wrong", "c")).isNotDone();
  }

  @Test
  void aReloadDisconnectsWhoHasChangedAndForgetsTheOldPassword() throws Exception {
    PasswordUsers users = users();
    List<LoginReview> reviews = new ArrayList<>();
    users.whenChanged(reviews::add);
    Principal other = users.named("user:old user", "").orElseThrow();
    var before = users.check("anna", "pässwort", "");
    tasks.remove().run();
    assertThat(before.getNow(Optional.empty())).isPresent();

    write("broken");
    assertThatThrownBy(users::reload).isInstanceOf(ConfigException.class);
    assertThat(users.count()).isEqualTo(2);
    assertThat(users.problems()).hasSize(1);

    write(Passwords.OLD_USER, Passwords.OLD_USER.replace("old user", "anna"));
    users.reload();
    var after = users.check("anna", "pässwort", "");
    tasks.remove().run();

    assertThat(users.problems()).isEmpty();
    assertThat(reviews.getLast().permissions(before.join().orElseThrow(), "")).isEmpty();
    assertThat(reviews.getLast().permissions(other, "")).isPresent();
    assertThat(after).isCompletedWithValue(Optional.empty());
  }

  @Test
  void aChangedPatternReachesEverybodyInOnePass() throws Exception {
    Path file = write(Passwords.ANNA, Passwords.OLD_USER);
    Path acl = Files.writeString(folder.resolve("acl"), "pattern read a/%u");
    var sources = new UserList.Sources(List.of(), Optional.of(file), Optional.of(acl));
    PasswordUsers users = new PasswordUsers(sources.read(), tasks::add);
    List<LoginReview> passes = new ArrayList<>();
    users.whenChanged(passes::add);
    Principal anna = users.named("user:anna", "").orElseThrow();
    Principal old = users.named("user:old user", "").orElseThrow();

    Files.writeString(acl, "pattern read b/%u");
    users.reload();

    assertThat(passes).hasSize(1);
    assertThat(passes.getFirst().permissions(anna, "").orElseThrow().subscribe())
        .containsExactly("b/anna");
    assertThat(passes.getFirst().permissions(old, "").orElseThrow().subscribe())
        .containsExactly("b/old user");
  }
}
