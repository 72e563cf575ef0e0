package io.blipmq.server.config;

/**
 * One key of a configuration file.
 *
 * @param path its name, including its table if it has one: {@code port}, {@code server.port}
 * @param line its line, counted from 1
 * @param value its value
 */
record RawEntry(String path, int line, RawValue value) {}
