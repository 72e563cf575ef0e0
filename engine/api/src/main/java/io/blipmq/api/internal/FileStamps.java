package io.blipmq.api.internal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** A value that differs whenever one of some files has been changed or replaced. Immutable. */
public record FileStamps(List<?> stamps) {
  /** Differs from the stamps of any files. */
  public static final FileStamps NONE = new FileStamps(List.of());

  /** Looks at the files now. A file that is missing has a stamp too. */
  public static FileStamps of(Stream<Path> files) {
    return new FileStamps(files.map(FileStamps::stamp).toList());
  }

  private static Object stamp(Path file) {
    try {
      BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
      return Arrays.<Object>asList(now.lastModifiedTime(), now.size(), now.fileKey());
    } catch (IOException e) {
      // The reader of the file reports the error.
      return file;
    }
  }
}
