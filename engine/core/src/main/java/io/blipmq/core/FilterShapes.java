package io.blipmq.core;

import io.blipmq.core.registry.FilterTable;

/** A {@link FilterTable} for the protocols. */
public final class FilterShapes extends FilterTable {
  /** Creates an empty one. */
  public FilterShapes() {}
}
