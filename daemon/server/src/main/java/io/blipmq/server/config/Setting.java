package io.blipmq.server.config;

/**
 * The value of a key, and where it was set.
 *
 * @param value a value of the key's type
 * @param origin for messages: {@code blipmq.toml:3}, {@code environment PORT}
 */
record Setting<T>(T value, String origin) {}
