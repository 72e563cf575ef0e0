package io.blipmq.journal;

import io.blipmq.api.FsyncPolicy;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.MessageLogProvider;
import java.nio.file.Path;
import java.util.OptionalLong;

/** Opens a {@link Journal} with defaults for an embedded broker. */
public final class JournalProvider implements MessageLogProvider {
  /** For {@link java.util.ServiceLoader}. */
  public JournalProvider() {}

  @Override
  public MessageLog open(
      String folder, FsyncPolicy policy, OptionalLong maxBytes, boolean checked) {
    JournalConfig config =
        JournalConfig.of(Path.of(folder), policy)
            .withCheck(checked ? CheckPolicy.DEFAULT : CheckPolicy.NEVER);
    ClusterFolder.warnIfPresent(config);
    return Journal.open(
        config.withMaxBytes(
            maxBytes.orElseGet(
                () -> JournalConfig.defaultMaxBytes(config.folder(), config.segmentBytes()))));
  }
}
