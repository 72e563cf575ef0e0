package io.blipmq.api.internal;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A journal that arrives file by file, in a backup or a restore, and replaces the folder's journal
 * once it is complete. It locks brokers out while it is open. Not thread-safe.
 *
 * <pre>
 *   folder/ *.wal, …      the current journal, which a broker can start with
 *           incoming/     the files that have arrived
 *           replaced/     where the files go that the new journal does not have
 *           kept-…/       of a backup: an earlier one that was set aside
 *           incomplete    an empty file: no broker may start here
 *           SHA256SUMS    of a backup: its files, as sha256sum -c reads them
 * </pre>
 *
 * <p>The switch begins when {@code incoming/SHA256SUMS} exists, and moves one file after the other.
 * If it is interrupted, the next {@link #open} finishes it.
 */
public final class IncomingJournal implements AutoCloseable {
  private static final String SUMS = "SHA256SUMS";
  private static final String KEPT = "kept-";
  private static final String INCOMPLETE = "incomplete";
  private static final Pattern NAME = JournalFiles.NAME;

  /** Includes the old journal's damage files, which do not apply to the new one. */
  private static final Pattern OLD = JournalFiles.ANY_NAME;

  private static final Pattern SUM = Pattern.compile("([0-9a-f]{64}) [ *](\\S+)");

  private final Path folder;
  private final Path incoming;
  private final Path replaced;
  private final FolderLock lock;
  private boolean begun;

  private IncomingJournal(Path folder, FolderLock lock) {
    this.folder = folder;
    this.lock = lock;
    incoming = folder.resolve("incoming");
    replaced = folder.resolve("replaced");
  }

  /**
   * Opens a folder, creating it if necessary.
   *
   * @throws IOException with a message for the operator, if a broker holds it
   */
  public static IncomingJournal open(Path folder) throws IOException {
    PrivateFiles.createFolder(folder);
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

  /** Returns whether the folder holds an incomplete journal. {@link #open} may complete it. */
  public static boolean isIncomplete(Path folder) {
    return Files.exists(folder.resolve(INCOMPLETE));
  }

  /** Throws if the folder holds an incomplete journal. */
  public static void refuseIncomplete(Path folder) throws IOException {
    if (isIncomplete(folder)) {
      throw new IOException(
          "the journal in %s is incomplete, because a backup or restore into it was interrupted; run that command again, or delete the folder"
              .formatted(folder));
    }
  }

  /** Returns a backup's checksums by file name; empty if the folder is not a backup. */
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

  /** Returns the SHA-256 of a file, in hexadecimal. */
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

  /** Returns whether the name is valid for a journal file. */
  public static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  /** Returns the file names of the current journal. Markers alone are no journal. */
  public List<String> names() throws IOException {
    List<String> names = names(folder, NAME);
    return names.stream().allMatch(JournalMarker::isMarker) ? List.of() : names;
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

  /** Returns the path of a file of the current journal. */
  public Path current(String name) {
    return folder.resolve(name);
  }

  /**
   * Returns the path for an arriving file, which an earlier attempt may have begun. If the folder
   * has no current journal, marks it as incomplete.
   */
  public Path incoming(String name) throws IOException {
    if (!isName(name)) {
      throw new IOException(name + " is not the name of a journal file");
    }
    if (!Files.exists(incoming) || (!begun && names(incoming, NAME).isEmpty())) {
      if (names().isEmpty()) {
        mark();
        for (String leftover : names(folder, Pattern.compile(NAME + "|definitions"))) {
          JournalFiles.delete(current(leftover));
        }
      }
      PrivateFiles.createFolder(incoming);
    }
    begun = true;
    return incoming.resolve(name);
  }

  /** Returns the folder that receives the replaced files of the old journal. */
  public Path replaced() {
    return replaced;
  }

  /**
   * Replaces the current journal with the new one, which consists of the files that have arrived
   * and the unchanged files of the current one.
   *
   * @param sums the checksums of all its files, by name
   */
  public void complete(Map<String, String> sums) throws IOException {
    PrivateFiles.createFolder(incoming);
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
    PrivateFiles.write(unfinished, lines.getBytes(StandardCharsets.US_ASCII));
    JournalFiles.sync(unfinished);
    JournalFiles.syncFolder(incoming);
    JournalFiles.move(unfinished, incoming.resolve(SUMS));
    JournalFiles.syncFolder(incoming);
    mark();
    finishSwitch();
  }

  /** Returns the path of a file of the new journal, before {@link #complete}. */
  Path arrivedOrCurrent(String name) {
    return Files.exists(incoming.resolve(name)) ? incoming.resolve(name) : current(name);
  }

  /** Returns the earlier backups that were set aside in a backup folder, sorted by date. */
  public static List<Path> kept(Path folder) throws IOException {
    try (Stream<Path> entries = Files.list(folder)) {
      return entries
          .filter(one -> folder.relativize(one).toString().startsWith(KEPT))
          .filter(one -> Files.exists(one.resolve(SUMS)))
          .sorted()
          .toList();
    }
  }

  /**
   * Durably copies the current backup to a subfolder that nothing changes or deletes, and returns
   * it. The name depends only on that backup, so an update that is interrupted and repeated makes
   * one copy.
   *
   * @param arriving the names of the new journal's files
   */
  Path keepCurrent(Set<String> arriving) throws IOException {
    Path sums = folder.resolve(SUMS);
    LocalDate made =
        LocalDate.ofInstant(Files.getLastModifiedTime(sums).toInstant(), ZoneOffset.UTC);
    Path kept = folder.resolve(KEPT + made + "-" + sha256(sums).substring(0, 12));
    if (!Files.exists(kept)) {
      Path unfinished = folder.resolve("keeping");
      deleteFolder(unfinished, Pattern.compile(NAME + "|" + SUMS));
      PrivateFiles.createFolder(unfinished);
      for (String name : names()) {
        // A file that stays gets a real copy, so that one bad sector cannot spoil both backups.
        boolean leaves = !arriving.contains(name) || Files.exists(incoming.resolve(name));
        if (!leaves || !link(current(name), unfinished.resolve(name))) {
          JournalFiles.sync(PrivateFiles.copy(current(name), unfinished.resolve(name)));
        }
      }
      JournalFiles.sync(PrivateFiles.copy(sums, unfinished.resolve(SUMS)));
      JournalFiles.syncFolder(unfinished);
      JournalFiles.move(unfinished, kept);
    }
    JournalFiles.syncFolder(folder);
    return kept;
  }

  private static boolean link(Path file, Path link) {
    try {
      Files.createLink(link, file);
      return true;
    } catch (IOException | UnsupportedOperationException noHardLinks) {
      return false;
    }
  }

  /** Deletes the files that have arrived. */
  void discardIncoming() throws IOException {
    deleteFolder(incoming, Pattern.compile(NAME + "|" + SUMS + ".*"));
  }

  /** Lets a broker start without the partly arrived journal, whose files stay. */
  public void postpone() throws IOException {
    JournalFiles.delete(folder.resolve(INCOMPLETE));
  }

  /** Deletes the checksums, because the folder becomes a broker's journal and will change. */
  public void forgetSums() throws IOException {
    JournalFiles.delete(folder.resolve(SUMS));
  }

  /** Deletes the replaced files. */
  public void deleteReplaced() throws IOException {
    deleteFolder(replaced, OLD);
  }

  private static void deleteFolder(Path folder, Pattern files) throws IOException {
    if (Files.exists(folder)) {
      for (String name : names(folder, files)) {
        JournalFiles.delete(folder.resolve(name));
      }
      deleteIfEmpty(folder);
    }
  }

  private static void deleteIfEmpty(Path folder) throws IOException {
    try {
      JournalFiles.delete(folder);
    } catch (DirectoryNotEmptyException e) {
      // The remaining files belong to another program, such as a file manager.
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
          PrivateFiles.createFolder(replaced);
          move(folder, name, replaced);
        }
      }
      for (String name : names(incoming, NAME)) {
        move(incoming, name, folder);
      }
      move(incoming, SUMS, folder);
      deleteIfEmpty(incoming);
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
      PrivateFiles.write(mark, new byte[0]);
      JournalFiles.syncFolder(folder);
    }
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
