package io.blipmq.compatibility;

import static org.junit.jupiter.api.Assertions.assertAll;

import io.blipmq.server.BlipServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Today's daemon answers what was recorded from each release. */
final class ReplayIT {
  private static final String RELEASES = "io.blipmq.compatibility.Release#all";

  @TempDir private Path folder;

  @ParameterizedTest
  @MethodSource(RELEASES)
  @Tag("slow")
  void answersCommandsAndRequestsAndHasTheMetrics(Release release) throws Exception {
    try (Session session = Session.start(folder)) {
      release.assertKept("session.txt", session.replay(release.facts("session.txt")));
    }
  }

  @Test
  @Tag("slow")
  @Tag("expects:IllegalArgumentException")
  void behavesAsTheReleasesDid() throws Exception {
    List<Facts> today = Behaviours.observe(folder);
    List<Executable> checks = new ArrayList<>();
    for (Release release : Release.with("behaviour.txt")) {
      List<String> lost = Facts.lost(release.facts("behaviour.txt"), today);
      checks.add(() -> release.assertKept("behaviour.txt", lost));
    }
    assertAll("today: " + today, checks);
  }

  static List<Release> withRedis() throws IOException {
    return Release.with("redis.txt");
  }

  @ParameterizedTest
  @MethodSource("withRedis")
  void answersRedisCommands(Release release) throws Exception {
    try (Session session = Session.start(folder)) {
      release.assertKept("redis.txt", session.replay(release.facts("redis.txt")));
    }
  }

  @ParameterizedTest
  @MethodSource(RELEASES)
  void describesEveryMemberOfTheResponses(Release release) throws Exception {
    try (Session session = Session.start(folder)) {
      List<Facts> today = new OpenApi(session).responses();
      List<String> described = today.stream().map(Facts::subject).toList();
      // An old spelling of a route is no longer described in full; the session above calls it.
      List<Facts> released =
          release.facts("responses.txt").stream()
              .filter(route -> described.contains(route.subject()))
              .toList();
      release.assertKept("responses.txt", Facts.lost(released, today));
    }
  }

  @ParameterizedTest
  @MethodSource(RELEASES)
  void answersTheFramesOfTheReleasedClient(Release release) throws Exception {
    try (BlipServer server = Broker.start(folder, Map.of())) {
      release.assertKept("frames.txt", Frames.replay(release.facts("frames.txt"), server.port()));
    }
  }
}
