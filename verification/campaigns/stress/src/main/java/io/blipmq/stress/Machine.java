package io.blipmq.stress;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * A node of a cluster, and what can happen to the machine that it runs on. It has its own network
 * and disk only if {@code cluster-faults.sh} has set them up.
 */
record Machine(String name, String host, int clusterPort, Path folder, BrokerProcess broker) {
  /** Its name in the hosts file of {@code cluster-faults.sh}. */
  String hostName() {
    return name + ".nodes";
  }

  /** One of the two addresses that its name can stand for; n3 has 10.78.0.13 and 10.78.0.23. */
  private String nodeAddress(int which) {
    return "10.78.0." + which + name.substring(1);
  }

  /** All addresses from which it sends. */
  String hosts() {
    return String.join(", ", host, nodeAddress(1), nodeAddress(2));
  }

  /** Gives its name another address. Connections to the old one fall silent. */
  void changeAddress() throws IOException {
    Path file = folder.resolveSibling("hosts");
    String names = Files.readString(file);
    int now = names.contains(nodeAddress(1) + " " + hostName()) ? 1 : 2;
    String next = nodeAddress(3 - now);
    run("ip", "-n", name, "address", "delete", nodeAddress(now) + "/24", "dev", "eth0");
    run("ip", "-n", name, "address", "add", next + "/24", "dev", "eth0");
    Files.writeString(
        file, names.replace(nodeAddress(now) + " " + hostName(), next + " " + hostName()));
  }

  /** Where clients reach it. */
  String address() {
    return host + ":" + broker.port();
  }

  /** Drops all packets from these addresses. */
  void ignore(String hosts) {
    nft("add table faults; add chain faults in { type filter hook input priority 0; }");
    nft("add rule faults in ip saddr { " + hosts + " } drop");
  }

  void reconnect() {
    nft("flush ruleset");
  }

  private void nft(String rules) {
    run("ip", "netns", "exec", name, "nft", rules);
  }

  void signal(String signal) {
    run("sh", "-c", "kill -" + signal + " " + broker.process().pid());
  }

  /** Sets the clock for its next starts, as in {@code +1h}. */
  void setClock(String offset) {
    broker
        .with("LD_PRELOAD", offset.isEmpty() ? "" : "/usr/$LIB/faketime/libfaketimeMT.so.1")
        .with("FAKETIME", offset)
        .with("FAKETIME_DONT_FAKE_MONOTONIC", "1")
        .with("FAKETIME_FORCE_MONOTONIC_FIX", "0");
  }

  private Path disk() {
    return folder.resolve("wal");
  }

  /** Fills the disk until only this many bytes are free. */
  void fillDisk(long leftBytes) {
    File disk = disk().toFile();
    byte[] block = new byte[1 << 20];
    try (var filler = new FileOutputStream(new File(disk, "filler"), true)) {
      while (disk.getUsableSpace() > leftBytes) {
        filler.write(block);
      }
    } catch (IOException full) {
      // A full disk is the goal.
    }
  }

  void freeDisk() throws IOException {
    Files.delete(disk().resolve("filler"));
  }

  void wipeDisk() {
    run("find", disk().toString(), "-mindepth", "1", "-delete");
  }

  /** Flips a bit in each file whose name matches, with intact records behind it. */
  void damage(String names) throws IOException {
    List<Path> files;
    try (Stream<Path> all = Files.walk(disk())) {
      files = all.filter(file -> file.toFile().getName().matches(names)).toList();
    }
    if (files.isEmpty()) {
      throw new AssertionError(name + " has no file like " + names);
    }
    for (Path file : files) {
      byte[] bytes = Files.readAllBytes(file);
      int used = bytes.length;
      while (used > 0 && bytes[used - 1] == 0) {
        used--;
      }
      if (used > 0) {
        bytes[used / 2] ^= 1;
        Files.write(file, bytes);
      }
    }
  }

  private static void run(String... command) {
    try {
      if (new ProcessBuilder(command).inheritIO().start().onExit().join().exitValue() != 0) {
        throw new AssertionError("failed: " + String.join(" ", command));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
