package io.blipmq.core.port;

import io.blipmq.api.FsyncPolicy;
import java.util.OptionalLong;

/** Opens the log of an embedded broker; found with {@link java.util.ServiceLoader}. */
public interface MessageLogProvider {
  /**
   * Opens the log in a folder, which is created if it is missing, and locks it.
   *
   * @param maxBytes the size limit on disk; 0 for no limit, empty for the log's default
   * @param checked whether the log looks for damage in the background
   * @throws io.blipmq.api.BlipException.StorageFailed if that fails, or another process holds it
   */
  MessageLog open(String folder, FsyncPolicy policy, OptionalLong maxBytes, boolean checked);

  /** Opens a log that looks for damage in the background. */
  default MessageLog open(String folder, FsyncPolicy policy, OptionalLong maxBytes) {
    return open(folder, policy, maxBytes, true);
  }
}
