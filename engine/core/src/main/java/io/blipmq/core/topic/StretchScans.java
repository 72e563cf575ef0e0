package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.MessageLog;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;

/**
 * Paces the broker's {@link StretchScan}s: they take turns, with one read at a time and a bounded
 * number of reads in each maintenance round. The timer thread calls it, and the log's reading
 * thread continues.
 */
public final class StretchScans {
  private static final int READS_PER_ROUND = 128;

  /** Further partitions are found again in a later round. */
  private static final int MAX_SCANS = 2_048;

  @GuardedBy("this")
  private final Queue<StretchScan> waiting = new ArrayDeque<>();

  @GuardedBy("this")
  private final Set<Partition> scanned = new HashSet<>();

  @GuardedBy("this")
  private int readsLeft;

  @GuardedBy("this")
  private boolean reading;

  /**
   * Plans a scan for each of a topic's partitions that needs one.
   *
   * @param historyAgeMillis the age limit without a configured retention; 0 for none
   */
  public void visit(BrokerTopic topic, long historyAgeMillis) {
    for (Partition partition : topic.partitions()) {
      StretchScan scan = partition.dueScan(historyAgeMillis);
      if (scan != null) {
        plan(scan);
      }
    }
  }

  private synchronized void plan(StretchScan scan) {
    if (scanned.size() < MAX_SCANS && scanned.add(scan.partition())) {
      waiting.add(scan);
    }
  }

  /** Begins the reads of a round. */
  public void round() {
    synchronized (this) {
      readsLeft = READS_PER_ROUND;
    }
    readNext();
  }

  private void readNext() {
    Read read;
    synchronized (this) {
      if (reading || readsLeft == 0 || waiting.isEmpty()) {
        return;
      }
      read = new Read(waiting.remove());
      reading = true;
      readsLeft--;
    }
    read.begin();
  }

  /** One page of a scan. A scan that fails is dropped, and a later round begins it again. */
  private final class Read implements MessageLog.PageListener {
    private final StretchScan scan;

    /** Guarded by the enclosing object. */
    private boolean ended;

    Read(StretchScan scan) {
      this.scan = scan;
    }

    void begin() {
      boolean begun = false;
      try {
        scan.read(this);
        begun = true;
      } finally {
        if (!begun) {
          end(false);
        }
      }
    }

    @Override
    public void read(LogPage page) {
      boolean more = false;
      try {
        more = scan.take(page);
        if (!more) {
          scan.finish();
        }
      } finally {
        end(more);
      }
      readNext();
    }

    @Override
    public void failed(BlipException reason) {
      end(false);
      readNext();
    }

    private void end(boolean more) {
      synchronized (StretchScans.this) {
        if (ended) {
          return;
        }
        ended = true;
        reading = false;
        if (more) {
          waiting.add(scan);
        } else {
          scanned.remove(scan.partition());
        }
      }
    }
  }
}
