package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.Replicator;
import io.blipmq.cluster.ReplicatorProvider;
import io.blipmq.cluster.StoredRaft;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ServiceLoader;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterLibrariesTest {
  private final ClassLoader before = Thread.currentThread().getContextClassLoader();

  @TempDir Path folder;

  /** Found only by the jar that names it. */
  public static final class Provider implements ReplicatorProvider {
    @Override
    public StoredRaft stored(ClusterConfig config) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Replicator open(ClusterConfig config) {
      throw new UnsupportedOperationException();
    }
  }

  @AfterEach
  void forget() {
    Thread.currentThread().setContextClassLoader(before);
  }

  @Test
  void librariesInTheFolderAreFound() throws Exception {
    try (var jar = new JarOutputStream(Files.newOutputStream(folder.resolve("some.jar")))) {
      jar.putNextEntry(new JarEntry("META-INF/services/" + ReplicatorProvider.class.getName()));
      jar.write(Provider.class.getName().getBytes(StandardCharsets.UTF_8));
    }

    ClusterLibraries.loadFrom(folder);

    assertThat(ServiceLoader.load(ReplicatorProvider.class)).hasOnlyElementsOfType(Provider.class);
  }

  @Test
  void aMissingFolderIsNamed() {
    Path missing = folder.resolve("cluster");

    assertThatThrownBy(() -> ClusterLibraries.loadFrom(missing))
        .isInstanceOf(StartFailedException.class)
        .hasMessageContaining(missing.toString());
    assertThat(Thread.currentThread().getContextClassLoader()).isSameAs(before);
  }
}
