package io.blipmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.SettingInForce;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What each release offered without a running daemon is still there. */
final class ReleasedSurfaceTest {
  private static final String RELEASES = "io.blipmq.compatibility.Release#all";

  @ParameterizedTest
  @MethodSource(RELEASES)
  void keepsTheJavaApi(Release release) throws Exception {
    release.assertKept("api.txt", JavaApi.breaks(release.facts("api.txt"), JavaApi.describe()));
  }

  @ParameterizedTest
  @MethodSource(RELEASES)
  void keepsCommandsAndFlags(Release release) throws Exception {
    String file = "commands.txt";
    release.assertKept(file, Facts.lost(release.facts(file), Commands.describe()));
  }

  @ParameterizedTest
  @MethodSource(RELEASES)
  void keepsTheMetersOfTheLibrary(Release release) throws IOException {
    release.assertKept("meters.txt", Facts.lost(release.facts("meters.txt"), Meters.describe()));
  }

  @Test
  void addsNoAmbiguousOverload() throws Exception {
    List<Facts> released = new ArrayList<>();
    for (Release release : Release.all()) {
      released.addAll(release.facts("api.txt"));
    }
    assertThat(Overloads.ambiguous(released, JavaApi.describe())).isEmpty();
  }

  @Test
  void findsTheAmbiguousOverloadThatWasReleased() throws IOException {
    assertThat(
            Overloads.ambiguous(
                new Release("f7ee9eb5").facts("api.txt"), new Release("ca2fbca7").facts("api.txt")))
        .containsExactly("io.blipmq.api.BlipMQ.subscribe(_, _)");
  }

  static List<Release> withEvents() throws IOException {
    return Release.with("events.txt");
  }

  @ParameterizedTest
  @MethodSource("withEvents")
  void keepsTheNamesOfLogEvents(Release release) throws IOException {
    String file = "events.txt";
    release.assertKept(
        file, Facts.lost(release.facts(file), LogEvents.available(Path.of("../.."))));
  }

  @ParameterizedTest
  @MethodSource(RELEASES)
  void appliesEverySetting(Release release, @TempDir Path folder) throws IOException {
    List<String> breaks = new ArrayList<>();
    for (Facts key : release.facts("configuration.txt")) {
      List<String> settings = Configuration.settings(key);
      for (String setting : settings) {
        try {
          boolean applied =
              Configuration.load(setting, key, folder).settings().stream()
                  .filter(inForce -> inForce.key().equals(key.subject()))
                  .anyMatch(inForce -> inForce.source() != SettingInForce.Source.DEFAULT);
          if (!applied && !key.subject().equals(Configuration.NO_KEY)) {
            breaks.add(setting + " does not set " + key.subject());
          }
        } catch (ConfigException refused) {
          breaks.add(setting + " is refused: " + refused.getMessage());
        }
      }
    }
    release.assertKept("configuration.txt", breaks);
  }

  @Test
  void hasNoExceptionsButThoseAlreadyReleased() throws IOException {
    List<Facts> exceptions = Facts.read(Release.EXCEPTIONS);
    assertThat(exceptions).hasSize(43);
    assertThat(exceptions)
        .flatMap(Facts::lines)
        .allMatch(line -> line.matches("(fb64892a|5f1c6c92)/.*"));
  }
}
