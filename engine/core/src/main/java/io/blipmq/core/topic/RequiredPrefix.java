package io.blipmq.core.topic;

import org.jspecify.annotations.Nullable;

/**
 * The text with which a message's key or header must start to pass a filter.
 *
 * @param header the header's name; null for the key
 */
public record RequiredPrefix(@Nullable String header, String text) {}
