package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A {@link Household} runs for a year in 128 MB: nobody is refused, and nothing keeps growing. */
@Tag("slow")
class HouseholdYearIT {
  private static final List<String> COLUMNS =
      List.of("topics", "memory", "heap", "journal", "to replay", "start records", "start ms");

  @TempDir private Path temp;

  @Test
  @Timeout(300)
  void memoryDiskAndStartLevelOff() throws Exception {
    List<String> months = run(Boolean.getBoolean("blipmq.campaign") ? "FULL" : "SMALL");
    System.out.println(COLUMNS + "\n" + String.join("\n", months));

    assertThat(months).hasSize(12);
    // Steady growth would double each figure. The last two depend on when a checkpoint fell, and
    // are bounded by what there is to replay.
    for (int column = 0; column < COLUMNS.size() - 2; column++) {
      assertThat(largest(months.subList(6, 12), column))
          .as("%s in %s", COLUMNS.get(column), months)
          .isLessThan(largest(months.subList(0, 6), column) * 3 / 2);
    }
  }

  private static long largest(List<String> months, int column) {
    return months.stream()
        .mapToLong(month -> Long.parseLong(month.split(" ", -1)[column]))
        .max()
        .orElseThrow();
  }

  private List<String> run(String scale) throws Exception {
    Path figures = temp.resolve("figures");
    Path output = temp.resolve("output");
    Process house =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=" + (scale.equals("FULL") ? 4 : 1),
                "-XX:+ExitOnOutOfMemoryError",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                Household.class.getName(),
                scale,
                temp.resolve("wal").toString(),
                figures.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      int exit = house.waitFor();
      List<String> lines = Files.readAllLines(output);
      assertThat(exit)
          .as(String.join("\n", lines.subList(Math.max(0, lines.size() - 30), lines.size())))
          .isZero();
      assertThat(lines).noneMatch(line -> line.contains("ERROR"));
      return Files.readAllLines(figures);
    } finally {
      house.destroyForcibly();
    }
  }
}
