package io.blipmq.api.internal;

import io.blipmq.api.TokenSource;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** A file that holds one token, in UTF-8 or UTF-16. Immutable. */
public record TokenFile(Path file) implements TokenSource {
  /** The environment variable that names such a file. */
  public static final String VARIABLE = "BLIPMQ_TOKEN_FILE";

  private static final int MAX_BYTES = 128 << 10;

  @Override
  public String token() throws IOException {
    try (InputStream in = new FileInputStream(file.toFile())) {
      // A token is ASCII, so UTF-16 adds only zero bytes and a byte order mark.
      return new String(in.readNBytes(MAX_BYTES), StandardCharsets.ISO_8859_1)
          .replaceFirst("^(\\xEF\\xBB\\xBF|\\xFF\\xFE|\\xFE\\xFF)", "")
          .replace("\0", "");
    }
  }
}
