/**
 * The broker's memory limit. {@code Share} names its fractions, and {@code MemoryBudget} counts all
 * use, with {@code StateBudget} for state and {@code PageBudget} for pages from the journal.
 * Nothing here frees memory: the registry's {@code Reclaimer} does.
 */
@NullMarked
package io.blipmq.core.topic.memory;

import org.jspecify.annotations.NullMarked;
