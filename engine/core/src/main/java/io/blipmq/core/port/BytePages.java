package io.blipmq.core.port;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Maps numbers to short byte strings, without an object for each. Neighboring numbers share a page,
 * which has their strings back to back and goes with the last of them. Not thread-safe.
 */
public final class BytePages {
  private static final int PAGE_BITS = 4;
  private static final int PER_PAGE = 1 << PAGE_BITS;

  /** The memory of an empty page, with its entry in the map. */
  private static final int PAGE_BYTES = 160;

  private final Map<Integer, Page> pages = new HashMap<>();
  private long contentBytes;

  private static final class Page {
    final int[] ends = new int[PER_PAGE];
    byte[] content = {};

    int start(int slot) {
      return slot == 0 ? 0 : ends[slot - 1];
    }

    int size() {
      return ends[PER_PAGE - 1];
    }
  }

  /** Creates an empty map. */
  public BytePages() {}

  /** Returns a view that is valid until the next change; null if the number has no string. */
  public @Nullable ByteBuffer get(int number) {
    Page page = pages.get(number >> PAGE_BITS);
    int slot = number & (PER_PAGE - 1);
    return page == null || page.start(slot) == page.ends[slot]
        ? null
        : ByteBuffer.wrap(page.content, page.start(slot), page.ends[slot] - page.start(slot));
  }

  /** Replaces a number's string. An empty one removes it. */
  public void put(int number, byte[] value) {
    Page page = pages.computeIfAbsent(number >> PAGE_BITS, absent -> new Page());
    int slot = number & (PER_PAGE - 1);
    int start = page.start(slot);
    int end = page.ends[slot];
    int growth = value.length - (end - start);
    int size = page.size() + growth;
    byte[] before = page.content;
    if (size > before.length || size < before.length / 4 * 3) {
      page.content = Arrays.copyOf(before, size + size / 16);
    }
    System.arraycopy(before, end, page.content, end + growth, page.size() - end);
    System.arraycopy(value, 0, page.content, start, value.length);
    for (int i = slot; i < PER_PAGE; i++) {
      page.ends[i] += growth;
    }
    contentBytes += growth;
    if (size == 0) {
      pages.remove(number >> PAGE_BITS);
    }
  }

  public void remove(int number) {
    put(number, new byte[0]);
  }

  /** Returns the approximate memory of all pages. */
  public long bytes() {
    return contentBytes + (long) pages.size() * PAGE_BYTES;
  }
}
