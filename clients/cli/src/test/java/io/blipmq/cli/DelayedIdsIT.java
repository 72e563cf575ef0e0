package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.JobPage;
import io.blipmq.api.JobQuery;
import io.blipmq.api.ListedJob;
import io.blipmq.api.SubscribeOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The ids of the delayed jobs that the command publishes. */
final class DelayedIdsIT {
  @AutoClose private final ServedBroker served = new ServedBroker();
  @AutoClose private final BlipMQ broker = served.connect();

  @Test
  void equalDelayedLinesHaveTheirOwnIds(@TempDir Path folder) throws IOException {
    broker.subscribe("jobs", SubscribeOptions.group("g")).close();
    Path lines = Files.writeString(folder.resolve("lines"), "remind\n".repeat(100));
    Run run = served.run();
    assertThat(run.exit("pub", "jobs", lines.toString(), "--lines", "--delay", "1h"))
        .as(run.errText())
        .isZero();

    JobPage page = broker.admin().jobs("jobs", "g", JobQuery.all().withMax(100));
    assertThat(page.jobs()).extracting(ListedJob::id).hasSize(100).doesNotHaveDuplicates();
  }
}
