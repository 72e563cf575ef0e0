package io.blipmq.api.internal;

/** Marks one of the library's own gap listeners, which may run on any thread and under any lock. */
public interface NonBlocking {}
