package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.BackupSource;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.MessageLog;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;

/**
 * The journal backups that are in progress. The journal limits their number, and ends those that
 * are not read. When the limit is reached, backups whose last client has been lost make room. They
 * stay until then, because the client may reconnect. Any thread that may wait for a disk.
 */
public final class Backups implements BackupSource {
  private static final int BLOCK_BYTES = 256 << 10;

  private final Optional<MessageLog> log;
  private final Map<String, Open> open;
  private final BooleanSupplier clientLost;

  /** A backup, and whether the client that used it last has been lost. */
  record Open(LogSnapshot snapshot, BooleanSupplier clientLost) {}

  Backups(Optional<MessageLog> log, Map<String, Open> open, BooleanSupplier clientLost) {
    this.log = log;
    this.open = open;
    this.clientLost = clientLost;
  }

  /** Returns the same backups for a remote client. Any thread may call {@code lost}. */
  public Backups forClient(BooleanSupplier lost) {
    return new Backups(log, open, lost);
  }

  /** Returns a snapshot of the journal without registering it as a backup; the caller closes it. */
  public LogSnapshot snapshot() {
    MessageLog journal =
        log.orElseThrow(() ->
            new BlipException.InvalidRequest(
                "this broker has no journal, so there is nothing to back up"));
    try {
      return journal.snapshot();
    } catch (BlipException.QueueFull full) {
      open.forEach((id, backup) -> {
        if (backup.clientLost().getAsBoolean()) {
          end(id);
        }
      });
      return journal.snapshot();
    }
  }

  @Override
  public Snapshot begin() {
    open.values().removeIf(backup -> !backup.snapshot().isOpen());
    LogSnapshot snapshot = snapshot();
    String id = UUID.randomUUID().toString();
    open.put(id, new Open(snapshot, clientLost));
    Map<String, Long> files = new LinkedHashMap<>();
    snapshot.files().forEach(file -> files.put(file.name(), file.bytes()));
    return new Snapshot(id, files);
  }

  /** Returns a backup; throws {@link BlipException.Closed} if it has ended. */
  public LogSnapshot require(String backup) {
    Open found = open.computeIfPresent(backup, (id, old) -> new Open(old.snapshot(), clientLost));
    if (found == null || !found.snapshot().isOpen()) {
      throw new BlipException.Closed("the backup does not exist or has ended; start a new one");
    }
    return found.snapshot();
  }

  /** Returns a file of a backup; throws {@link BlipException.InvalidRequest} if it has none. */
  public LogSnapshot.StoredFile file(String backup, String name) {
    return require(backup).files().stream()
        .filter(one -> one.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new BlipException.InvalidRequest("the backup has no file " + name));
  }

  @Override
  public String sha256(String backup, String file) {
    return HexFormat.of().formatHex(require(backup).sha256(file(backup, file)));
  }

  @Override
  public byte[] read(String backup, String name, long position) {
    LogSnapshot.StoredFile file = file(backup, name);
    if (position < 0 || position > file.bytes()) {
      throw new BlipException.InvalidRequest(
          "position " + position + " in " + name + "; use 0 to " + file.bytes());
    }
    byte[] block = new byte[(int) Math.min(BLOCK_BYTES, file.bytes() - position)];
    require(backup).read(file, position, ByteBuffer.wrap(block));
    return block;
  }

  @Override
  public void end(String backup) {
    Open found = open.remove(backup);
    if (found != null) {
      found.snapshot().close();
    }
  }
}
