package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.internal.BackupDownload;
import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.api.internal.JournalMarker;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.DefinitionCopy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A folder whose segments and indexes an operator has deleted. */
final class EmptiedFolderTest {
  @Test
  void isFreeForABackupOrRestore(@TempDir Path folder) throws IOException {
    Files.createFile(folder.resolve(JournalMarker.IDENTITY.file(7)));
    Files.createFile(folder.resolve(JournalMarker.CLEAN_END.file(9)));
    Files.createFile(folder.resolve(DefinitionCopy.NAME));
    String segment = SegmentDescriptor.name(1);

    try (IncomingJournal target = BackupDownload.open(folder)) {
      assertThat(target.names()).isEmpty();
      Path arrived = Files.writeString(target.incoming(segment), "records");
      target.complete(Map.of(segment, IncomingJournal.sha256(arrived)));

      assertThat(target.names()).containsExactly(segment);
      assertThat(target.replaced()).doesNotExist();
    }
  }
}
