package io.blipmq.style;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Asks Git which files are the same as in the repository that was cloned, whose CI checks them. */
final class UnchangedFiles {
  private UnchangedFiles() {}

  /** Compares with the last commit if there is no origin. Returns no files if Git cannot tell. */
  static Set<Path> below(Path root) {
    Optional<List<Path>> changed =
        changedSince(root, "origin/HEAD").or(() -> changedSince(root, "HEAD"));
    if (changed.isEmpty()) {
      return Set.of();
    }
    Set<Path> files =
        new HashSet<>(list(root, "git", "ls-files", "-z", "*.java").orElse(List.of()));
    changed.get().forEach(files::remove);
    return Set.copyOf(files);
  }

  private static Optional<List<Path>> changedSince(Path root, String commit) {
    return list(root, "git", "diff", "--name-only", "--relative", "-z", commit, "--", "*.java");
  }

  private static Optional<List<Path>> list(Path root, String... command) {
    try {
      Process git =
          new ProcessBuilder(command)
              .directory(root.toFile())
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      String names = new String(git.getInputStream().readAllBytes(), UTF_8);
      return git.onExit().join().exitValue() == 0
          ? Optional.of(Stream.of(names.split("\0")).map(root::resolve).toList())
          : Optional.empty();
    } catch (IOException noGit) {
      return Optional.empty();
    }
  }
}
