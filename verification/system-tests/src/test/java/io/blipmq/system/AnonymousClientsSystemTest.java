package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Beside logins, anonymous clients publish and read, but do not administer the broker. */
final class AnonymousClientsSystemTest {
  @TempDir Path folder;

  @Test
  void onOneBroker() throws Exception {
    run(false);
  }

  @Test
  @Tag("slow")
  void throughAFollower() throws Exception {
    run(true);
  }

  private void run(boolean clustered) throws Exception {
    try (LoginSite site = new LoginSite(folder, clustered, false)) {
      assertThat(site.api("", "POST", "topics/sensors/messages", "warm").statusCode())
          .isEqualTo(200);
      assertThat(site.api("", "GET", "topics/sensors/messages?from=earliest", "").body())
          .contains("warm");

      assertThat(site.api("", "DELETE", "topics/sensors", "").statusCode()).isEqualTo(403);
      assertThat(site.api("", "POST", "backups", "").statusCode()).isEqualTo(403);
      assertThat(site.api("", "POST", "keys", "{\"name\":\"mine\"}").statusCode()).isEqualTo(403);
      assertThat(site.api("", "GET", "stats", "").statusCode()).isEqualTo(403);
      assertThat(site.api("", "GET", "cluster", "").statusCode()).isEqualTo(403);
      assertThat(site.api("", "GET", "topics/$SYS%2Faudit/messages", "").statusCode())
          .isEqualTo(403);
    }
  }
}
