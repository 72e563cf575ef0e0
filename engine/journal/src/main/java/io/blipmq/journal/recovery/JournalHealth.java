package io.blipmq.journal.recovery;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.MessageLog;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A journal's health: the failure that refuses appends, and the known damage. Thread-safe. */
public final class JournalHealth {
  private static final Logger LOG = Logger.of(JournalHealth.class);
  private static final int MAX_DESCRIBED = 1_000;
  private static final int MAX_LISTED = 16;

  private final String place;
  private final List<Damage> damages = new CopyOnWriteArrayList<>();
  private volatile @Nullable BlipException failure;
  private volatile String readFailure = "";
  private volatile boolean refusesDamage;

  /** Descriptions of lost messages, by the name of the damage file. Guarded by itself. */
  private final Map<String, Set<String>> lostMessages = new LinkedHashMap<>();

  public JournalHealth(String place) {
    this.place = place;
  }

  /** Returns the reason why all appends are refused now, if they are. */
  public Optional<BlipException> failure() {
    return Optional.ofNullable(failure);
  }

  /** Refuses appends from now on. A failure that needs a restart is never replaced. */
  public synchronized void fail(BlipException reason) {
    if (!(failure instanceof BlipException.StorageFailed)) {
      failure = reason;
    }
  }

  /** Accepts appends again, if the failure was a full disk. */
  public synchronized void recover() {
    if (failure instanceof BlipException.StorageFull) {
      failure = null;
    }
  }

  public synchronized void damaged(Damage damage) {
    if (!damages.contains(damage)) {
      damages.add(damage);
    }
  }

  /** Notes that the journal refuses to open because of damage. */
  void refuseDamage() {
    refusesDamage = true;
  }

  public boolean refusesDamage() {
    return refusesDamage;
  }

  /** Returns whether any earlier segment is known to be damaged. */
  boolean isDamagedBefore(long segment) {
    return damages.stream().anyMatch(one -> one.segment() < segment);
  }

  /** Returns whether damage at that position is already known. */
  public boolean knows(Damage damage) {
    return damages.stream()
        .anyMatch(one -> one.segment() == damage.segment() && one.offset() == damage.offset());
  }

  /** Records which messages were lost to damage; returns false if that needs no new log line. */
  public boolean describe(Damage damage, String lost) {
    synchronized (lostMessages) {
      return lostMessages.size() < MAX_DESCRIBED
          && lostMessages.computeIfAbsent(damage.file(), key -> new LinkedHashSet<>()).add(lost);
    }
  }

  /** Records and logs the offsets that a replay found missing at each damaged range. */
  void lost(LostOffsets offsets, TopicNames names) {
    for (Damage damage : damages) {
      List<LostOffsets.Lost> here = offsets.found(gap -> gap == damage.firstLostId());
      for (LostOffsets.Lost one : here.subList(0, Math.min(here.size(), MAX_LISTED))) {
        lost(
            damage,
            "%s partition %d offsets %d to %d"
                .formatted(names.of(one.topic()), one.partition(), one.from(), one.to()));
      }
      if (here.size() > MAX_LISTED) {
        lost(damage, "and more");
      }
    }
  }

  private void lost(Damage damage, String what) {
    if (describe(damage, what)) {
      LOG.error("event=journal_messages_lost set_aside={} lost=\"{}\"", damage.file(), what);
    }
  }

  /** Sets the reason why the last read failed; an empty string after a successful read. */
  public void readFailed(String reason) {
    readFailure = reason;
  }

  private String described() {
    synchronized (lostMessages) {
      String lost =
          lostMessages.values().stream()
              .flatMap(Set::stream)
              .distinct()
              .limit(MAX_LISTED)
              .collect(Collectors.joining("; "));
      return lost.isEmpty() ? "" : " (lost: " + lost + ")";
    }
  }

  public List<Damage> damages() {
    return List.copyOf(damages);
  }

  public MessageLog.Health health() {
    BlipException reason = failure;
    if (reason != null) {
      return new MessageLog.Health(false, String.valueOf(reason.getMessage()));
    }
    String unread = readFailure;
    if (!unread.isEmpty()) {
      return new MessageLog.Health(true, unread);
    }
    if (damages.isEmpty()) {
      return MessageLog.Health.OK;
    }
    return new MessageLog.Health(
        true,
        "damage was found in the journal and set aside in "
            + place
            + ": "
            + damages.stream().map(Damage::file).limit(MAX_LISTED).collect(Collectors.joining(", "))
            + described()
            + "; restore the lost records from a backup or accept the loss, and then move"
            + " these files away");
  }
}
