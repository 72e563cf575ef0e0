package io.blipmq.gateway;

import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the release of Netty's epoll transport, which an embedding program chooses. Since 4.2.22,
 * it closes a reset connection even if half-closure is allowed, so pending requests would be lost.
 */
final class EpollRelease {
  private static final String VERSIONS = "META-INF/io.netty.versions.properties";
  private static final Pattern VERSION = Pattern.compile("4\\.2\\.(\\d{1,4})\\..*");
  private static final int LAST_SAFE_PATCH = 21;

  private EpollRelease() {}

  /** Returns whether the loaded release is known to keep a reset connection open. */
  static boolean isSafe() {
    try {
      return isSafe(versions());
    } catch (IOException unreadable) {
      return false;
    }
  }

  /** Checks the versions that a jar declares. A merged jar may declare several, or none. */
  static boolean isSafe(List<String> versions) {
    for (String version : versions) {
      Matcher parts = VERSION.matcher(version);
      if (!parts.matches() || Integer.parseInt(parts.group(1)) > LAST_SAFE_PATCH) {
        return false;
      }
    }
    return !versions.isEmpty();
  }

  /** Reads only the transport's own jar. Netty's {@code Version} also reports shaded copies. */
  private static List<String> versions() throws IOException {
    String location = String.valueOf(Epoll.class.getResource("Epoll.class"));
    Properties declared = new Properties();
    for (URL file : Collections.list(Epoll.class.getClassLoader().getResources(VERSIONS))) {
      if (location.startsWith(file.toString().replace(VERSIONS, ""))) {
        try (InputStream in = file.openStream()) {
          declared.load(in);
        }
      }
    }
    return declared.stringPropertyNames().stream()
        .filter(key -> key.endsWith(".version"))
        .map(declared::getProperty)
        .toList();
  }
}
