package io.blipmq.api.internal;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A journal that arrives file by file, in a backup or a restore, and takes the place of what is in
 * the folder once it is whole. Keeps brokers out while it is open. One thread.
 *
 * <pre>
 *   folder/ *.wal, …      the journal until then, which a broker can start with
 *           incoming/     what has arrived
 *           replaced/     where the files go that the new journal does not have
 *           incomplete    an empty file: no broker may start here
 *           SHA256SUMS    of a backup: its files, as sha256sum -c reads them
 * </pre>
 *
 * <p>The switch begins when {@code incoming/SHA256SUMS} is there, moves one file after the other,
 * and can be repeated from any point: whoever opens the folder next finishes it.
 */
public final class IncomingJournal implements AutoCloseable {
  private static final String SUMS = "SHA256SUMS";
  private static final String INCOMPLETE = "incomplete";
  private static final Pattern NAME = JournalFiles.NAME;

  /** What was set aside of the old journal says nothing about the new one, and goes with it. */
  private static final Pattern OLD = JournalFiles.ANY_NAME;

  private static final Pattern SUM = Pattern.compile("([0-9a-f]{64}) [ *](\\S+)");

  private final Path folder;
  private final Path incoming;
  private final Path replaced;
  private final FolderLock lock;

  private IncomingJournal(Path folder, FolderLock lock) {
    this.folder = folder;
    this.lock = lock;
    incoming = folder.resolve("incoming");
    replaced = folder.resolve("replaced");
  }

  /**
   * Opens a folder, which is made if it is missing.
   *
   * @throws IOException with a message for the operator, if a broker holds it
   */
  public static IncomingJournal open(Path folder) throws IOException {
    Files.createDirectories(folder);
    var journal = new IncomingJournal(folder, FolderLock.take(folder));
    try {
      JournalFiles.renameLocalDigits(folder);
      journal.finishSwitch();
      return journal;
    } catch (IOException | RuntimeException e) {
      journal.close();
      throw e;
    }
  }

  /** Whether there is only a part of a journal; to open it may help. */
  public static boolean isIncomplete(Path folder) {
    return Files.exists(folder.resolve(INCOMPLETE));
  }

  /** Keeps a broker from starting with a part of a journal. */
  public static void refuseIncomplete(Path folder) throws IOException {
    if (isIncomplete(folder)) {
      throw new IOException(
          "the journal in %s is incomplete, because a backup or restore into it was interrupted; run that command again, or delete the folder"
              .formatted(folder));
    }
  }

  /** The checksums of a backup by the names of its files; empty if the folder is none. */
  public static Optional<Map<String, String>> sums(Path folder) throws IOException {
    Map<String, String> sums = new TreeMap<>();
    try {
      for (String line : Files.readAllLines(folder.resolve(SUMS))) {
        var sum = SUM.matcher(line);
        if (!sum.matches() || !isName(sum.group(2))) {
          throw new IOException(
              folder.resolve(SUMS) + " has a line that is not a checksum: " + line);
        }
        sums.put(sum.group(2), sum.group(1));
      }
      return Optional.of(sums);
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** The SHA-256 of a file. */
  public static String sha256(Path file) throws IOException {
    MessageDigest digest = newDigest();
    byte[] block = new byte[256 << 10];
    try (InputStream in = Files.newInputStream(file)) {
      for (int read = in.read(block); read >= 0; read = in.read(block)) {
        digest.update(block, 0, read);
      }
    }
    return HexFormat.of().formatHex(digest.digest());
  }

  /** Returns a new SHA-256 digest. */
  public static MessageDigest newDigest() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  /** Whether a journal can have a file of that name. */
  public static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  /** The names of the journal's files that are there now. */
  public List<String> names() throws IOException {
    return names(folder, NAME);
  }

  private static List<String> names(Path folder, Pattern pattern) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(name -> pattern.matcher(name).matches())
          .sorted()
          .toList();
    }
  }

  /** Where a file of the journal is that is there now. */
  public Path current(String name) {
    return folder.resolve(name);
  }

  /**
   * Where to put a file that arrives; earlier ones may be there. From now on no broker starts here,
   * unless with the journal that is there.
   */
  public Path incoming(String name) throws IOException {
    if (!isName(name)) {
      throw new IOException(name + " is not the name of a journal file");
    }
    if (!Files.exists(incoming)) {
      if (names().isEmpty()) {
        mark();
      }
      Files.createDirectories(incoming);
    }
    return incoming.resolve(name);
  }

  /** Where the files are that an earlier journal had and this one does not. */
  public Path replaced() {
    return replaced;
  }

  /**
   * The new journal takes the place of the old one. It has these files: those that have arrived,
   * and those of the old one that are the same.
   *
   * @param sums their checksums
   */
  public void complete(Map<String, String> sums) throws IOException {
    Files.createDirectories(incoming);
    for (String name : names(incoming, NAME)) {
      if (sums.containsKey(name)) {
        JournalFiles.sync(incoming.resolve(name));
      } else {
        JournalFiles.delete(incoming.resolve(name));
      }
    }
    String lines =
        sums.entrySet().stream()
            .map(sum -> sum.getValue() + "  " + sum.getKey() + "\n")
            .collect(Collectors.joining());
    Path unfinished = incoming.resolve(SUMS + ".tmp");
    Files.writeString(unfinished, lines, StandardCharsets.US_ASCII);
    JournalFiles.sync(unfinished);
    JournalFiles.syncFolder(incoming);
    JournalFiles.move(unfinished, incoming.resolve(SUMS));
    JournalFiles.syncFolder(incoming);
    mark();
    finishSwitch();
  }

  /** Lets a broker start without the journal that has only partly arrived; its files stay. */
  public void postpone() throws IOException {
    JournalFiles.delete(folder.resolve(INCOMPLETE));
  }

  /** The folder is no backup, but the journal of a broker, which will change it. */
  public void forgetSums() throws IOException {
    JournalFiles.delete(folder.resolve(SUMS));
  }

  /** Deletes what was replaced. */
  public void deleteReplaced() throws IOException {
    if (Files.exists(replaced)) {
      for (String name : names(replaced, OLD)) {
        JournalFiles.delete(replaced.resolve(name));
      }
      JournalFiles.delete(replaced);
    }
  }

  private void finishSwitch() throws IOException {
    if (!isIncomplete(folder)) {
      return;
    }
    Optional<Map<String, String>> sums = sums(incoming);
    if (sums.isPresent()) {
      for (String name : names(folder, OLD)) {
        if (!sums.get().containsKey(name) || Files.exists(incoming.resolve(name))) {
          Files.createDirectories(replaced);
          move(folder, name, replaced);
        }
      }
      for (String name : names(incoming, NAME)) {
        move(incoming, name, folder);
      }
      move(incoming, SUMS, folder);
      JournalFiles.delete(incoming);
      JournalFiles.syncFolder(folder);
    }
    if (Files.exists(folder.resolve(SUMS))) {
      JournalFiles.delete(folder.resolve(INCOMPLETE));
      JournalFiles.syncFolder(folder);
    }
  }

  private static void move(Path from, String name, Path to) throws IOException {
    JournalFiles.move(from.resolve(name), to.resolve(name));
  }

  private void mark() throws IOException {
    Path mark = folder.resolve(INCOMPLETE);
    if (!Files.exists(mark)) {
      Files.createFile(mark);
      JournalFiles.syncFolder(folder);
    }
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
