/**
 * Selects a subscription's messages by key and headers.
 *
 * <pre>
 *   GroupFilter (whose filter applies) ──▶ MessageFilter (the parsed conditions)
 * </pre>
 */
@NullMarked
package io.blipmq.core.filter;

import org.jspecify.annotations.NullMarked;
