package io.blipmq.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import io.blipmq.api.spi.Logger;
import java.lang.management.ManagementFactory;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets G1 keep less free heap while history or topics turn over quickly. Any thread.
 *
 * <p>G1 sizes the heap after marking, before it has freed the dead history. By default it then adds
 * two thirds, so the heap of a steady load grows with every cycle. A small headroom stops that, but
 * makes G1 mark all the time if the heap holds lasting state instead. So it applies only once the
 * history of at most ten rounds amounts to a sixteenth of the heap, and never if the user has set
 * the option. Topics that come to rest count like history: they leave as much garbage, and their
 * rows have few objects to mark.
 *
 * <p>G1 also adds a region whenever its pauses take a few percent of the time, although that does
 * not shorten them. A lower maximum of free heap takes those regions back after each marking.
 */
final class HeapHeadroom {
  private static final Logger LOG = Logger.of(HeapHeadroom.class);
  private static final String OPTION = "MinHeapFreeRatio";
  private static final String SMALL_PERCENT = "15";
  private static final String MAX_OPTION = "MaxHeapFreeRatio";
  private static final String SMALL_MAX_PERCENT = "35";
  private static final int ROUNDS = 10;
  private static final int HEAP_FRACTION = 16;

  /** It ends only at a much slower rate, because a single cycle without it enlarges the heap. */
  private static final int ENDING_HEAP_FRACTION = 128;

  private final LongSupplier heapBytes;
  private int rounds;
  private long historyBytes;
  private boolean unavailable;

  /** The option's usual value while the small one applies; otherwise null. */
  private @Nullable String usual;

  /** This holds the usual MaxHeapFreeRatio while the broker has lowered it, or else null. */
  private @Nullable String usualMax;

  HeapHeadroom(LongSupplier heapBytes) {
    this.heapBytes = heapBytes;
  }

  /** Notes the bytes that went into the ring or became rows in a maintenance round. */
  synchronized void turnedOver(long bytes) {
    historyBytes += bytes;
    boolean fast =
        historyBytes
            >= heapBytes.getAsLong() / (usual == null ? HEAP_FRACTION : ENDING_HEAP_FRACTION);
    // A flood fills the heap within seconds, so it cannot wait for the tenth round.
    if (fast || rounds + 1 == ROUNDS) {
      apply(fast);
    }
    if (++rounds == ROUNDS) {
      rounds = 0;
      historyBytes = 0;
    }
  }

  private void apply(boolean small) {
    if (unavailable || small == (usual != null)) {
      return;
    }
    try {
      var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      VMOption option = jvm.getVMOption(OPTION);
      unavailable = !jvm.getVMOption("UseG1GC").getValue().equals("true") || isSetByUser(option);
      if (unavailable) {
        return;
      }
      // The JVM refuses a minimum above the maximum, which decides the order of the changes.
      if (usualMax != null) {
        jvm.setVMOption(MAX_OPTION, usualMax);
        usualMax = null;
      }
      jvm.setVMOption(OPTION, usual == null ? SMALL_PERCENT : usual);
      usual = small ? option.getValue() : null;
      VMOption max = jvm.getVMOption(MAX_OPTION);
      if (small && !isSetByUser(max)) {
        jvm.setVMOption(MAX_OPTION, SMALL_MAX_PERCENT);
        usualMax = max.getValue();
      }
    } catch (RuntimeException | LinkageError e) {
      unavailable = true;
      LOG.info("event=heap_headroom_unchanged reason=\"{}\"", e.toString());
    }
  }

  private static boolean isSetByUser(VMOption option) {
    return option.getOrigin() != VMOption.Origin.DEFAULT
        && option.getOrigin() != VMOption.Origin.MANAGEMENT;
  }
}
