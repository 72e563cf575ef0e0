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

/** How a journal is: what it refuses appends with, and what was damaged. Any thread. */
public final class JournalHealth {
  private static final Logger LOG = Logger.of(JournalHealth.class);
  private static final int MOST_DESCRIBED = 1_000;
  private static final int MOST_SAID = 16;

  private final String place;
  private final List<Damage> damages = new CopyOnWriteArrayList<>();
  private volatile @Nullable BlipException failure;
  private volatile String readFailure = "";
  private volatile boolean refusesDamage;

  /** What is lost, by the file that has the damaged bytes; guarded by itself. */
  private final Map<String, Set<String>> lostMessages = new LinkedHashMap<>();

  public JournalHealth(String place) {
    this.place = place;
  }

  /** The reason why appends are refused now; the same for all of them. */
  public Optional<BlipException> failure() {
    return Optional.ofNullable(failure);
  }

  /** Appends are refused from now on. The first reason that nothing but a restart mends stays. */
  public synchronized void fail(BlipException reason) {
    if (!(failure instanceof BlipException.StorageFailed)) {
      failure = reason;
    }
  }

  /** Appends are taken again; only after a full disk. */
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

  /** The journal does not open, because it is damaged. */
  void refuseDamage() {
    refusesDamage = true;
  }

  public boolean refusesDamage() {
    return refusesDamage;
  }

  /** Whether something before a segment is known to be damaged. */
  boolean isDamagedBefore(long segment) {
    return damages.stream().anyMatch(one -> one.segment() < segment);
  }

  /** Whether that place is known to be damaged. */
  public boolean knows(Damage damage) {
    return damages.stream()
        .anyMatch(one -> one.segment() == damage.segment() && one.offset() == damage.offset());
  }

  /** Says what is lost by damage; false if that has been said already. */
  public boolean describe(Damage damage, String lost) {
    synchronized (lostMessages) {
      return lostMessages.size() < MOST_DESCRIBED
          && lostMessages.computeIfAbsent(damage.file(), key -> new LinkedHashSet<>()).add(lost);
    }
  }

  /** What a start has found missing where damage is. */
  void lost(LostOffsets offsets, TopicNames names) {
    for (Damage damage : damages) {
      List<LostOffsets.Lost> here = offsets.found(gap -> gap == damage.firstLostId());
      for (LostOffsets.Lost one : here.subList(0, Math.min(here.size(), MOST_SAID))) {
        lost(
            damage,
            "%s partition %d offsets %d to %d"
                .formatted(names.of(one.topic()), one.partition(), one.from(), one.to()));
      }
      if (here.size() > MOST_SAID) {
        lost(damage, "and more");
      }
    }
  }

  private void lost(Damage damage, String what) {
    if (describe(damage, what)) {
      LOG.error("event=journal_messages_lost set_aside={} lost=\"{}\"", damage.file(), what);
    }
  }

  /** Messages could not be read back, for the time being; or empty if they could again. */
  public void readFailed(String reason) {
    readFailure = reason;
  }

  private String described() {
    synchronized (lostMessages) {
      String lost =
          lostMessages.values().stream()
              .flatMap(Set::stream)
              .distinct()
              .limit(MOST_SAID)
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
            + damages.stream().map(Damage::file).limit(MOST_SAID).collect(Collectors.joining(", "))
            + described()
            + "; restore the lost records from a backup or accept the loss, and then move"
            + " these files away");
  }
}
