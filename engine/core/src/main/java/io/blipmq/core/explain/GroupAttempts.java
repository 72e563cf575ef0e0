package io.blipmq.core.explain;

/** How many of a group's attempts have failed and succeeded since the broker started. */
public record GroupAttempts(String pattern, String group, long failed, long succeeded) {}
