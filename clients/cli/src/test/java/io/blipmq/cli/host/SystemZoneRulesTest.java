package io.blipmq.cli.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Zones that the C library's {@code zic} has compiled, as a system would have them. */
final class SystemZoneRulesTest {
  private static final Path JAVA = Path.of(System.getProperty("java.home"));
  private static final Path ZIC = Path.of("/usr/sbin/zic");
  private static final String SOURCE =
      """
      # version 2999a
      R E 1996 max - Mar lastSun 1u 1 S
      R E 1996 max - Oct lastSun 1u 0 -
      R IE 1996 max - Mar lastSun 1u 0 -
      R IE 1996 max - Oct lastSun 1u -1 -
      R LH 2008 max - Apr Sun>=1 2 0 -
      R LH 2008 max - Oct Sun>=1 2 0:30 -
      R Z 2013 max - Mar Fri>=23 2 1 D
      R Z 2013 max - Oct lastSun 2 0 S
      R D 2000 max - Mar 21 24 1 -
      R D 2000 max - Sep 21 24 0 -
      Z Europe/Berlin 1 E CE%sT
      Z Europe/Dublin 1 IE IST/GMT
      Z America/Nuuk -2 E -02/-01
      Z Australia/Lord_Howe 10:30 LH +1030/+11
      Z Asia/Jerusalem 2 Z I%sT
      Z Asia/Tehran 3:30 D +0330/+0430
      Z America/Vancouver -8 - PST 2030
      -5 - EST
      L America/Vancouver Canada/Pacific
      """;

  @TempDir static Path folder;

  @BeforeAll
  static void compile() throws Exception {
    assumeTrue(Files.isExecutable(ZIC), "no zic: Debian has it in libc-bin");
    Path source = Files.writeString(folder.resolve("tzdata.zi"), SOURCE);
    for (String form : List.of("fat", "slim")) {
      Path zones = folder.resolve(form);
      Process zic =
          new ProcessBuilder(ZIC.toString(), "-b", form, "-d", zones.toString(), source.toString())
              .inheritIO()
              .start();
      assertThat(zic.waitFor()).isZero();
      Files.copy(source, zones.resolve("tzdata.zi"));
    }
    Files.delete(folder.resolve("slim/Canada/Pacific"));
  }

  private static ZoneRules rules(String form, String zone) throws IOException {
    return new SystemZoneRules(new ZoneFolder(folder.resolve(form))).provideRules(zone, true);
  }

  private static List<ZoneOffsetTransition> century(ZoneRules rules) {
    return Stream.iterate(
            rules.nextTransition(Instant.parse("2025-01-01T00:00:00Z")),
            each -> rules.nextTransition(each.getInstant()))
        .limit(200)
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "Europe/Berlin",
    "Europe/Dublin",
    "America/Nuuk",
    "Australia/Lord_Howe",
    "Asia/Jerusalem"
  })
  void recurringRulesMatchJavasForTheSameZone(String zone) throws IOException {
    List<ZoneOffsetTransition> expected = century(ZoneId.of(zone).getRules());

    assertThat(century(rules("fat", zone))).isEqualTo(expected);
    assertThat(century(rules("slim", zone))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "America/Vancouver, 2029-07-01T00:00:00Z, -08:00",
    "America/Vancouver, 2031-01-01T00:00:00Z, -05:00",
    "Canada/Pacific, 2031-01-01T00:00:00Z, -05:00",
    "Asia/Tehran, 2048-03-21T20:29:59Z, +03:30",
    "Asia/Tehran, 2048-03-21T20:30:00Z, +04:30",
  })
  void theSystemsRulesWin(String zone, Instant time, ZoneOffset offset) throws IOException {
    assertThat(rules("slim", zone).getOffset(time)).isEqualTo(offset);
  }

  /** Returns the offset in 1980, and each change from then until 2199. */
  private static List<Object> offsets(ZoneRules rules) {
    Instant start = Instant.parse("1980-01-01T00:00:00Z");
    Stream<ZoneOffsetTransition> changes =
        Stream.iterate(
            rules.nextTransition(start),
            each -> each != null && each.getDateTimeBefore().getYear() < 2200,
            each -> rules.nextTransition(each.getInstant()));
    return Stream.<Object>concat(Stream.of(rules.getOffset(start)), changes).toList();
  }

  @Test
  void aZoneThatIsMissingOrDamagedKeepsJavasRules() throws IOException {
    byte[] berlin = Files.readAllBytes(folder.resolve("fat/Europe/Berlin"));
    Files.write(folder.resolve("fat/Europe/Lisbon"), Arrays.copyOf(berlin, berlin.length - 9));
    Files.write(folder.resolve("fat/Europe/Kyiv"), Arrays.copyOf(berlin, 100));

    for (String zone : List.of("SystemV/EST5EDT", "UTC", "Europe/Lisbon", "Europe/Kyiv")) {
      assertThat(offsets(rules("fat", zone)))
          .as(zone)
          .isEqualTo(offsets(ZoneId.of(zone).getRules()));
    }
    assertThat(new SystemZoneRules(new ZoneFolder(folder)).provideZoneIds())
        .isEqualTo(ZoneId.getAvailableZoneIds());
  }

  @Test
  void onlyNewerRulesReplaceJavas(@TempDir Path other) throws IOException {
    assertThat(new ZoneFolder(folder).isNewerThan(JAVA)).isTrue();
    assertThat(new ZoneFolder(other).isNewerThan(JAVA)).isFalse();
    for (String version : List.of("2020a", "unknown", JavaZones.version(JAVA))) {
      Files.writeString(other.resolve("tzdata.zi"), "# version " + version + "\n");
      assertThat(new ZoneFolder(other).isNewerThan(JAVA)).as(version).isFalse();
    }
  }
}
