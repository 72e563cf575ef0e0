package io.blipmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.SettingInForce;
import io.blipmq.testkit.LastRelease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the last release offered without a running daemon is still there. */
final class ReleasedSurfaceTest {
  @Test
  void keepsCommandsAndFlags() throws Exception {
    String file = "commands.txt";
    LastRelease.assertBreaksAreListed(
        file, Facts.lost(Release.LAST.facts(file), Commands.describe()));
  }

  @Test
  void keepsTheMetersOfTheLibrary() throws IOException {
    LastRelease.assertBreaksAreListed(
        "meters.txt", Facts.lost(Release.LAST.facts("meters.txt"), Meters.describe()));
  }

  @Test
  void appliesEverySetting(@TempDir Path folder) throws IOException {
    List<String> breaks = new ArrayList<>();
    for (Facts key : Release.LAST.facts("configuration.txt")) {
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
    LastRelease.assertBreaksAreListed("configuration.txt", breaks);
  }

  @Test
  void everyBreakQuotesItsUpgradeStep() throws IOException {
    String steps = Files.readString(Path.of("../../docs/upgrading.md"));
    assertThat(Facts.read(LastRelease.BREAKS))
        .filteredOn(step -> step.lines().isEmpty() || !steps.contains(step.subject()))
        .isEmpty();
  }
}
