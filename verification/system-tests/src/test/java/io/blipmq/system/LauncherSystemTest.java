package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * When the launcher builds, and what it shows meanwhile: in a checkout of its own, with a JDK and a
 * Maven that only say that they were called.
 */
final class LauncherSystemTest {
  private static final String BUILD = "clients/cli/target/blipmq/";
  private static final String OLDER = "this build is older than the sources";

  @TempDir Path folder;

  @BeforeEach
  void makeACheckout() throws Exception {
    Files.createDirectories(folder.resolve("distribution/launcher"));
    for (String file : List.of("blipmq", "distribution/launcher/launcher.sh")) {
      Files.copy(Path.of("../..").resolve(file), folder.resolve(file));
    }
    file("pom.xml", "");
    for (String module : List.of("engine/core", "daemon/server", "clients/cli")) {
      file(module + "/pom.xml", "");
      file(module + "/src/main/Some.java", "");
    }
    file("jdk/release", "JAVA_VERSION=\"25\"\n");
    script("jdk/bin/java", "echo java: \"$@\"");
    maven("");
  }

  private Path file(String name, String text) throws Exception {
    Path file = folder.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  private void script(String name, String text) throws Exception {
    assertThat(file(name, "#!/bin/sh\n" + text + "\n").toFile().setExecutable(true)).isTrue();
  }

  private void maven(String first) throws Exception {
    script(
        "bin/mvn",
        first
            + "\ntouch %1$s/maven; cd %1$s/%2$s; touch blipmq.jar built".formatted(folder, BUILD));
    Files.createDirectories(folder.resolve(BUILD));
  }

  /** There is a build, made before or after the last change of the sources. */
  private void built(boolean before) throws Exception {
    FileTime time = FileTime.from(Instant.now().plusSeconds(before ? -3_600 : 3_600));
    for (String name : List.of("blipmq.jar", "built")) {
      Files.setLastModifiedTime(file(BUILD + name, ""), time);
    }
  }

  private boolean builds() {
    return Files.exists(folder.resolve("maven"));
  }

  private String run(String... command) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true);
    builder.environment().put("JAVA_HOME", folder.resolve("jdk").toString());
    builder.environment().put("system_root", folder.toString());
    builder.environment().merge("PATH", folder.resolve("bin") + ":", (old, bin) -> bin + old);
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  /** The same where a person sees standard error. */
  private String runOnATerminal(String command) throws Exception {
    assumeThat(Programs.runs("script", "--version")).as("there is a script command").isTrue();
    return run("script", "-qefc", command, "seen");
  }

  @Test
  void aCommandBuildsWhereThereIsNoBuild() throws Exception {
    assertThat(run("./blipmq", "stats"))
        .startsWith("Building BlipMQ (first start only) ...\njava: ")
        .endsWith(" stats\n");
    assertThat(builds()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"tools, false", "node_modules/.bin, true"})
  void hintsKeepAPathThatOnlyNpmSearches(String bin, boolean keepsPath) throws Exception {
    built(false);
    Path link = Files.createDirectories(folder.resolve(bin)).resolve("blipmq");
    Files.createSymbolicLink(link, folder.resolve("blipmq"));

    assertThat(run("sh", "-c", "PATH=$0:$PATH; blipmq stats", folder.resolve(bin).toString()))
        .contains("-Dblipmq.command=" + (keepsPath ? link : "blipmq") + " ");
  }

  @Test
  void aCommandRunsAnOlderBuildAndTellsAPersonSo() throws Exception {
    built(true);

    assertThat(run("./blipmq", "stats")).startsWith("java: ").endsWith(" stats\n");
    assertThat(runOnATerminal("./blipmq stats")).contains(OLDER, "java: ", " stats");
    assertThat(builds()).isFalse();
  }

  @Test
  void aCommandSaysNothingOfANewBuild() throws Exception {
    built(false);

    assertThat(runOnATerminal("./blipmq stats")).startsWith("java: ");
    assertThat(builds()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "''|-Xmx1048576k",
        "128m|-Xmx131072k",
        "1GB|-Xmx1048576k",
        "1.5 GiB|-Xmx1572864k",
        "0.5Gi|-Xmx524288k",
        "'0512 MB\r'|-Xmx524288k",
        "268435456|-Xmx262144k",
        "12.5 %|-XX:MaxRAMPercentage=12.500",
      })
  void theHeapIsReadAsOtherSizesAre(String heap, String flag) throws Exception {
    built(false);

    assertThat(run("env", "BLIPMQ_HEAP=" + heap, "./blipmq", "start")).contains(" " + flag + " ");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "512|has no unit",
        "1,024M|is not a size",
        "10 Mbit|is not a size",
        "150%|is not between 0% and 100%",
        "1k|is too small",
        "much|is not a size",
      })
  void aWrongHeapIsRefusedWithItsCause(String heap, String cause) throws Exception {
    built(false);

    assertThat(run("env", "BLIPMQ_HEAP=" + heap, "sh", "-c", "./blipmq start; echo $?"))
        .isEqualTo(
            "blipmq: BLIPMQ_HEAP: '%s' %s; write for example 512M, 4G or 50%%\n2\n", heap, cause);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "0::/        | memory.max                   | max        | G1     | -Xmx1048576k -Xms56m",
        "0::/        | memory.max                   | 536870912  | G1     | -Xmx344064k -Xms56m",
        "0::/        | memory.max                   | 134217728  | Serial | -Xmx65536k",
        "0::/a/b     | a/memory.max                 | 134217728  | Serial | -Xmx65536k",
        "0::/a       | b/memory.max                 | 134217728  | G1     | -Xmx1048576k -Xms56m",
        "4:memory:/a | memory/memory.limit_in_bytes | 134217728  | Serial | -Xmx65536k",
        "4:memory:/  | memory/memory.limit_in_bytes | 9223372036854771712 | G1 | -Xmx1048576k"
            + " -Xms56m",
      })
  void theDefaultHeapFitsTheContainer(
      String group, String file, String limit, String collector, String heap) throws Exception {
    built(false);
    file("proc/meminfo", "MemTotal:        8000000 kB\n");
    file("proc/self/cgroup", group + "\n");
    file("sys/fs/cgroup/" + file, limit + "\n");

    assertThat(run("./blipmq", "start").replaceFirst("-Dblipmq.daemon=.*", ""))
        .contains(" " + heap + " ", "-XX:+Use" + collector + "GC")
        .containsOnlyOnce("-XX:+Use" + collector)
        .doesNotContain(collector.equals("G1") ? "Serial" : "G1");
  }

  @ParameterizedTest
  @CsvSource({
    "131072, BLIPMQ_JAVA_OPTS=, true",
    "524287, BLIPMQ_JAVA_OPTS=, true",
    "524288, BLIPMQ_JAVA_OPTS=, false",
    "262144, JAVA_TOOL_OPTIONS=-XX:CICompilerCount=4, false",
    "262144, BLIPMQ_JAVA_OPTS=-XX:+CICompilerCountPerCPU, false",
  })
  void littleMemoryLimitsTheCompilersUnlessTheUserHas(int memoryKib, String setting, boolean limits)
      throws Exception {
    built(false);
    file("proc/meminfo", "MemTotal: " + memoryKib + " kB\n");

    String command = run("env", setting, "./blipmq", "start");

    assertThat(command.contains(" -XX:CICompilerCount=2 ")).as(command).isEqualTo(limits);
  }

  @ParameterizedTest
  @CsvSource({
    "'', JAVA_TOOL_OPTIONS=-Xmx256m, -Xmx, -Xmx1048576k",
    "'', JDK_JAVA_OPTIONS=-XX:MaxHeapSize=2g, -XX:MaxHeapSize, -Xmx1048576k",
    "'', BLIPMQ_JAVA_OPTS=-XX:MaxRAMPercentage=75, -XX:MaxRAMPercentage, -Xmx1048576k",
    "2g, _JAVA_OPTIONS=-XX:MaxRAM=4g, -XX:MaxRAM, -Xmx2097152k",
    "50%, JAVA_TOOL_OPTIONS=-XX:MaxRAMPercentage=75, -XX:MaxRAMPercentage,"
        + " -XX:MaxRAMPercentage=50.000",
  })
  void aHeapOptionWithoutEffectGetsAWarning(String heap, String setting, String option, String flag)
      throws Exception {
    built(false);

    assertThat(run("env", "BLIPMQ_HEAP=" + heap, setting, "./blipmq", "start"))
        .startsWith("blipmq: the Java option " + option + " has no effect")
        .containsOnlyOnce("BLIPMQ_HEAP")
        .contains(" " + flag + " ");
    assertThat(run("env", "BLIPMQ_HEAP=" + heap, setting, "./blipmq", "stats"))
        .startsWith("java: ");
  }

  @ParameterizedTest
  @CsvSource({
    "'', BLIPMQ_JAVA_OPTS=-Xmx2g, JAVA_TOOL_OPTIONS=-Xmx256m",
    "'', _JAVA_OPTIONS=-XX:MaxHeapSize=2g, JAVA_TOOL_OPTIONS=",
    "'', BLIPMQ_JAVA_OPTS=, JAVA_TOOL_OPTIONS=-XX:SoftMaxHeapSize=512m",
    "50%, BLIPMQ_JAVA_OPTS=, JAVA_TOOL_OPTIONS=-Xmx256m",
    "50%, BLIPMQ_JAVA_OPTS=, JAVA_TOOL_OPTIONS=-XX:MaxRAM=4g",
    "50%, BLIPMQ_JAVA_OPTS=-XX:MaxRAMPercentage=75, JAVA_TOOL_OPTIONS=",
  })
  void aHeapOptionThatAppliesGetsNoWarning(String heap, String own, String general)
      throws Exception {
    built(false);

    assertThat(run("env", "BLIPMQ_HEAP=" + heap, own, general, "./blipmq", "start"))
        .startsWith("java: ");
  }

  @ParameterizedTest
  @CsvSource({"-Xmx32m, 8000000, -Xms", "-XX:+UseG1GC, 200000, Serial"})
  void noFlagContradictsTheUsersOwn(String own, int memoryKib, String absent) throws Exception {
    built(false);
    file("proc/meminfo", "MemTotal: " + memoryKib + " kB\n");

    assertThat(run("env", "BLIPMQ_JAVA_OPTS=" + own, "./blipmq", "start"))
        .contains(own)
        .doesNotContain(absent);
  }

  @ParameterizedTest
  @CsvSource({
    "BLIPMQ_HEAP=256m, true",
    "BLIPMQ_JAVA_OPTS=-XX:+UseG1GC, true",
    "BLIPMQ_HEAP=255m, false",
    "BLIPMQ_JAVA_OPTS=-Xmx32m, false",
    "BLIPMQ_JAVA_OPTS=-Xmn16m, false",
    "BLIPMQ_JAVA_OPTS=-XX:+UseZGC, false",
    "JAVA_TOOL_OPTIONS=-XX:MaxNewSize=16m, false",
    "JDK_JAVA_OPTIONS=-XX:NewRatio=8, false",
  })
  void theYoungGenerationHasAMinimumUnlessTheHeapIsSmallOrTuned(String setting, boolean has)
      throws Exception {
    built(false);

    String command = run("env", setting, "./blipmq", "start");

    assertThat(command.contains(" -XX:NewSize=32m ")).as(command).isEqualTo(has);
  }

  @ParameterizedTest
  @CsvSource({
    "BLIPMQ_JAVA_OPTS, Z, start, 8000000",
    "BLIPMQ_JAVA_OPTS, Z, stats, 8000000",
    "JAVA_TOOL_OPTIONS, Serial, start, 8000000",
    "JAVA_TOOL_OPTIONS, G1, start, 200000",
    "JDK_JAVA_OPTIONS, G1, pub, 8000000",
    "_JAVA_OPTIONS, Parallel, start, 200000",
  })
  void aChosenCollectorIsTheOnlyOne(String variable, String name, String command, int memoryKib)
      throws Exception {
    built(false);
    file("proc/meminfo", "MemTotal: " + memoryKib + " kB\n");
    String flag = "-XX:+Use" + name + "GC";

    assertThat(run("env", variable + "=" + flag, "./blipmq", command).replace(flag, ""))
        .startsWith("java: ")
        .doesNotContainPattern("-XX:\\+Use\\w+GC");
  }

  @ParameterizedTest
  @CsvSource({
    "JAVA_TOOL_OPTIONS=-Dregion=north, true",
    "JAVA_TOOL_OPTIONS=-Xshare:off, false",
    "JDK_JAVA_OPTIONS=-Xshare:auto, false",
    "_JAVA_OPTIONS=-XX:SharedArchiveFile=all.jsa, false",
    "BLIPMQ_JAVA_OPTS=-XX:DumpLoadedClassList=classes.txt, false",
  })
  void theStartUpCacheIsLeftOutWhereJavaWouldRefuseIt(String setting, boolean used)
      throws Exception {
    built(false);
    file(BUILD + "command-25.aot", "a cache");

    String command = run("env", setting, "./blipmq", "stats");

    assertThat(command.contains(" -XX:AOTCache=")).as(command).isEqualTo(used);
  }

  @ParameterizedTest
  @CsvSource({
    "original, 2000, true",
    "0riginal, 2000, false",
    "0riginal, 500, false",
    "patched, 1000, false"
  })
  void theStartUpCacheIsUsedOnlyWithTheJarsThatMadeIt(String content, long seconds, boolean used)
      throws Exception {
    built(false);
    for (String role : List.of("command", "daemon")) {
      Files.setLastModifiedTime(
          file(BUILD + role + "-25.aot", "a cache"),
          Files.getLastModifiedTime(folder.resolve(BUILD + "built")));
    }
    Path jar =
        Files.setLastModifiedTime(
            file(BUILD + "lib/a.jar", "original"), FileTime.fromMillis(1_000_000));
    var _ = run("sh", "-c", "home=" + BUILD + "; . distribution/launcher/launcher.sh; record_jars");
    assertThat(run("./blipmq", "stats")).contains(" -XX:AOTCache=");

    Files.setLastModifiedTime(
        Files.writeString(jar, content), FileTime.fromMillis(seconds * 1_000));

    assertThat(run("./blipmq", "stats").contains(" -XX:AOTCache=")).isEqualTo(used);
    String start = run("./blipmq", "start");
    assertThat(start.contains(" -XX:AOTCache=")).as(start).isEqualTo(used);
    assertThat(start.contains("without the start-up cache")).as(start).isEqualTo(!used);
    assertThat(Files.getLastModifiedTime(jar).toMillis() / 1_000).isEqualTo(used ? 1_000 : seconds);
  }

  /** On a busy machine, compilers with a low priority would leave the broker interpreted. */
  @Test
  void theCompilersKeepTheirPriority() throws Exception {
    built(false);
    file("proc/self/stat", "7 (blipmq) S 1 7 7 0 -1 4 9 0 0 0 1 1 1 1 20 0 1 0\n");
    file("proc/self/status", "Name:\tblipmq\nSeccomp:\t0\n");

    assertThat(run("./blipmq", "start")).startsWith("java: ").doesNotContain("Priority");
  }

  @Test
  @Tag("slow")
  void aStartBuildsWhatHasChangedAndShowsWhereItIs() throws Exception {
    built(true);
    maven(
        """
        echo '[INFO] Building BlipMQ 0.1.0-SNAPSHOT              [1/11]'
        echo '[INFO] Building BlipMQ engine 0.1.0-SNAPSHOT       [4/11]'
        for i in $(seq 300); do grep -q 'module 4 of 11: BlipMQ engine (' seen && break; sleep 0.1; done
        """);

    assertThat(runOnATerminal("./blipmq start"))
        .contains(
            "Building BlipMQ (sources have changed) ...",
            "module 4 of 11: BlipMQ engine (",
            "java: ",
            " start");
    assertThat(builds()).isTrue();
  }
}
