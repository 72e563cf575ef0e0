package io.blipmq.api.internal;

import java.util.Set;

/**
 * Collects the names of the primitives that a payload lacks, and that the codecs read as zero
 * although Jackson alone would refuse them. A reader asks for them by passing an instance as the
 * attribute with this class as its key. One thread.
 *
 * @param names receives the names
 */
public record MissingPrimitives(Set<String> names) {}
